using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Asks whether a granted call may start now. If so, the caller must make the call within the stated time, or not at all. Rules that do
/// not space calls always allow it.
/// </summary>
/// <param name="Grant">The call's grant.</param>
/// <param name="LagTicks">
/// How much later than its granted instant the call is due, because other rules granted a later one; 0 or more.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StartOp(Grant Grant, long LagTicks) : IBucketOp<StartAnswer>
{
    /// <summary>Asking again is safe until the call is made.</summary>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public StartAnswer Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Limiter is ISpacedLimiter<TState> spaced
            ? spaced.Start(ref bucket.State, Grant, LagTicks, bucket.Now)
            : StartAnswer.Unspaced;

    /// <inheritdoc/>
    public OpEffect EffectOf(StartAnswer result) => result.Outcome == StartOutcome.Started ? OpEffect.SaveFirst : OpEffect.None;
}
