namespace Throttle.Core.Limiters;

/// <summary>A limiter whose permits refill in fractions.</summary>
internal interface ILevelLimiter<TState>
    where TState : struct
{
    /// <summary>
    /// Returns the part of a grant that has not refilled since, exactly and for each level. Whole permits would make each failed call cost a monthly
    /// quota one. A level with reservations stays as it is.
    /// </summary>
    void ReturnUnrefilled(ref TState state, in Grant grant, long now);
}
