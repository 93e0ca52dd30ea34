using System.ComponentModel;


namespace Throttle.Core.Buckets.Ops;

/// <summary>Makes the bucket fresh. Callers that wait for an instant keep it. The result is whether there was anything to forget.</summary>
public sealed record ResetOp : IBucketOp<bool>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.ResetOnce(id: default, call: 0).WasUsed;

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public OpEffect EffectOf(bool result) => OpEffect.SaveExactlyFirst;
}
