namespace Throttle.Core.Limiters;

/// <summary>A window. It counts use, and its limit only caps the count.</summary>
internal interface ICountingLimiter<TState>
    where TState : struct
{
    /// <summary>Returns the permits that count now, which can be more than the limit.</summary>
    long UsedOf(in TState state, long now);

    /// <summary>Counts permits that another limit has granted, even beyond the limit.</summary>
    /// <returns>False if the limiter wraps an algorithm that is no window.</returns>
    bool TryCount(ref TState state, long permits, long now);
}
