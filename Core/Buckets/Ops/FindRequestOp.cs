namespace Throttle.Core.Buckets.Ops;

/// <summary>Finds out whether a bucket has paid for a request.</summary>
/// <param name="Id">See <see cref="RequestNote.Id"/>.</param>
/// <param name="Receipt">The id of the receipt of its refund; empty for none.</param>
/// <param name="GrantedAt">The instant of the request in ticks, or 0. The receipt of an earlier request does not count.</param>
internal sealed record FindRequestOp(Guid Id, Guid Receipt = default, long GrantedAt = 0) : IBucketOp<RequestTrace>
{
    public bool IsRepeatable => true;

    public RequestTrace Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Trace(this);

    public OpEffect EffectOf(RequestTrace result) => OpEffect.None;
}
