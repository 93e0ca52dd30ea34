namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Takes back what one call took for a request with an id, because the call failed. A request that an earlier call was granted, or that a later
/// call has repeated, stays. The result is the number of permits that came back.
/// </summary>
/// <param name="Id">See <see cref="RequestNote.Id"/>.</param>
/// <param name="Call">See <see cref="RequestNote.Call"/>.</param>
internal sealed record WithdrawOp(Guid Id, long Call) : IBucketOp<long>
{
    public bool IsRepeatable => true;

    public long Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Withdraw(this);

    public OpEffect EffectOf(long result) => OpEffect.SaveFirst;

    public long ReturnedBy(long result) => result;
}
