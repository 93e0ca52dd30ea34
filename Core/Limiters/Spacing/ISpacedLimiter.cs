namespace Throttle.Core.Limiters;

/// <summary>
/// A limiter that spaces calls by the instants at which they run, as reported by their callers, and not only by the granted instants.
/// </summary>
internal interface ISpacedLimiter<TState> : ILimiter<TState>
    where TState : struct
{
    /// <summary>How late a call that has waited may start, in ticks.</summary>
    long GraceTicks { get; }

    /// <summary>
    /// Asks whether a granted call may start now. If so, the caller must make the call within the stated time, or not at all. Asking again
    /// is safe until the call is made.
    /// </summary>
    /// <param name="state">The bucket's state.</param>
    /// <param name="grant">The grant.</param>
    /// <param name="lagTicks">
    /// How much later than the granted instant the call is due, because other rules granted a later one; 0 or more.
    /// </param>
    /// <param name="now">The current time in ticks.</param>
    StartAnswer Start(ref TState state, in Grant grant, long lagTicks, long now);

    /// <summary>
    /// Reports that a started call ran no later than <paramref name="ranAt"/>, so that the next call does not have to wait longer than
    /// necessary.
    /// </summary>
    /// <returns>Whether the report was useful. It is not when another call has started since.</returns>
    bool ReportStarted(ref TState state, in Grant grant, long ranAt, long now);
}
