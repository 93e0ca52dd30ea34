using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Reports when a started call ran. The result is whether the report was useful. It is not when another call has started since. A delayed
/// report makes the call appear to have run later. So the next call waits a little longer, and never starts too early.
/// </summary>
/// <param name="Grant">The call's grant.</param>
/// <param name="AgoTicks">How long ago the call ran, in ticks, 0 or more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReportStartedOp(Grant Grant, long AgoTicks) : IBucketOp<bool>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct =>
        bucket.Limiter is ISpacedLimiter<TState> spaced
            && spaced.ReportStarted(ref bucket.State, Grant, Math.Max(0, bucket.Now - AgoTicks), bucket.Now);

    /// <inheritdoc/>
    public OpEffect EffectOf(bool result) => OpEffect.SaveLater;
}
