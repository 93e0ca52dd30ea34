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
    void ReturnUnrefilled(ref TState state, in Grant grant, long now);

    /// <summary>
    /// The same for a caller that has missed its instant. Of several levels, those whose <see cref="LateTolerance"/> is not over take the
    /// whole grant back.
    /// </summary>
    void ReturnOverdue(ref TState state, in Grant grant, long now) => ReturnUnrefilled(ref state, grant, now);
}
