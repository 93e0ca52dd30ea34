namespace Throttle.Core.Buckets.Ops;

/// <summary>Makes a bucket fresh, for an erasure or a purge. Unlike a reset, it keeps no id of an earlier reset, so the key leaves memory.</summary>
internal sealed record EraseOp : IBucketOp<bool>
{
    public bool IsRepeatable => true;

    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Reset();

    public OpEffect EffectOf(bool result) => OpEffect.SaveExactlyFirst;
}
