using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Gives permits back without a proof that they were taken. Its caller repeats it after a failure, unlike a <see cref="ReturnOp"/>. So it is stored
/// exactly, or undone.
/// </summary>
/// <param name="Grant">The permits, and the instant at which they were granted.</param>
/// <param name="Id">The id of the receipt; empty for none.</param>
/// <param name="Call">See <see cref="RequestNote.Call"/>.</param>
internal sealed record RefundOp(Grant Grant, Guid Id, long Call) : IBucketOp<(OnceOutcome Outcome, bool IsReturned)>
{
    public bool IsRepeatable => Id != default;

    public (OnceOutcome Outcome, bool IsReturned) Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Refund(this);

    public OpEffect EffectOf((OnceOutcome Outcome, bool IsReturned) result) =>
        result.Outcome == OnceOutcome.OtherRequest ? OpEffect.None : OpEffect.SaveExactlyFirst;

    public long ReturnedBy((OnceOutcome Outcome, bool IsReturned) result) => result.IsReturned ? Grant.Permits : 0;
}
