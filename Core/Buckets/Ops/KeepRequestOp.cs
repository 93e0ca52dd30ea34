namespace Throttle.Core.Buckets.Ops;

/// <summary>Makes a bucket remember a request for longer, because a caller of it waits. The result tells whether that was needed.</summary>
/// <param name="Id">See <see cref="RequestNote.Id"/>.</param>
/// <param name="Ticks">The time from now for which the request must not expire.</param>
internal sealed record KeepRequestOp(Guid Id, long Ticks) : IBucketOp<bool>
{
    public bool IsRepeatable => true;

    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Keep(this);

    public OpEffect EffectOf(bool result) => result ? OpEffect.SaveFirst : OpEffect.None;
}
