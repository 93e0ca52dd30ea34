namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Takes back one call for a request with an id, because the call failed or another rule refused it. The request stays while another call holds
/// it; see <see cref="RequestCalls"/>. The result is the number of permits that came back.
/// </summary>
/// <param name="Id">See <see cref="RequestNote.Id"/>.</param>
/// <param name="Call">See <see cref="RequestNote.Call"/>.</param>
/// <param name="Cause">The reason.</param>
internal sealed record WithdrawOp(Guid Id, long Call, WithdrawCause Cause = WithdrawCause.NotSaid) : IBucketOp<long>
{
    public bool IsRepeatable => true;

    public long Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Withdraw(this);

    public OpEffect EffectOf(long result) => OpEffect.SaveFirst;

    public long ReturnedBy(long result) => result;
}
