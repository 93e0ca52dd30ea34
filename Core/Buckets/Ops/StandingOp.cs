namespace Throttle.Core.Buckets.Ops;

/// <summary>Reads the <see cref="Standing"/> of a bucket.</summary>
internal sealed record StandingOp : IBucketOp<Standing>
{
    public bool IsRepeatable => true;

    public Standing Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => new(!bucket.IsFresh, bucket.Balance, bucket.Spec, bucket.Context.PresumedAt);

    public OpEffect EffectOf(Standing result) => OpEffect.None;
}
