namespace Throttle.Core.Limiters;

/// <summary>A limiter whose state does not depend on the time of day, so that it can move in time exactly.</summary>
internal interface IShiftingLimiter<TState>
    where TState : struct
{
    /// <summary>Returns the same state, some ticks earlier.</summary>
    TState Earlier(in TState state, long ticks);
}
