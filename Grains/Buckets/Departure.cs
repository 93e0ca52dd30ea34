namespace Throttle.Grains.Buckets;

/// <summary>The verdict of the <see cref="LeavePolicy"/>.</summary>
internal enum Departure : byte
{
    /// <summary>The owner stays.</summary>
    Stay,

    /// <summary>Nothing stays in memory.</summary>
    Drop,

    /// <summary>A row without state stays.</summary>
    StoredRow,

    /// <summary>A snapshot of the bucket stays, or moves.</summary>
    Snapshot,
}
