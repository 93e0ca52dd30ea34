namespace Throttle.Core.Limiters;

/// <summary>A limiter whose permits refill in fractions.</summary>
internal interface ILevelLimiter<TState>
    where TState : struct
{
    /// <summary>False for a lockout around an algorithm that forgets its permits by time, such as a window.</summary>
    bool HasLevel => true;

    /// <summary>
    /// Returns the part of a grant that has not refilled since, exactly and for each level. Whole permits would make each failed call cost a monthly
    /// quota one. A level with reservations stays as it is.
    /// </summary>
    /// <param name="state">The state.</param>
    /// <param name="grant">The grant.</param>
    /// <param name="now">The present instant, in ticks.</param>
    /// <param name="isOverdue">
    /// Whether the caller has missed its instant. In a limiter with several levels, a level then takes the whole grant back if the caller
    /// is within that level's <see cref="LateTolerance"/>.
    /// </param>
    void ReturnUnrefilled(ref TState state, in Grant grant, long now, bool isOverdue);
}
