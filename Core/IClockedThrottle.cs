namespace Throttle.Core;

/// <summary>A throttle that tells the clock of its buckets. Leases and permits then follow the same clock, also in a test.</summary>
internal interface IClockedThrottle
{
    /// <summary>The clock; null if it is not known.</summary>
    TimeProvider? Time { get; }
}
