using Throttle.Core.Rules;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Reads the <see cref="Standing"/> of a bucket.</summary>
internal sealed record StandingOp : IBucketOp<Standing>
{
    public bool IsRepeatable => true;

    public Standing Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        var level = bucket.Peek(0);
        var restingUse = bucket.Ledger?.Resting?.MostUsed(bucket.Now) ?? 0;
        var pausedUntil = bucket.Ledger?.Pause?.Until ?? 0;
        return new(!bucket.IsFresh, bucket.Balance, bucket.Spec, bucket.Context.PresumedAt)
        {
            Use = new(level.Limit, level.Remaining, level.ResetAfterTicks, bucket.IsBalance ? 0 : bucket.Used, restingUse),
            PausedUntil = pausedUntil > bucket.Now ? pausedUntil : 0,
            Plan = CallerText.PlanOf(bucket.Context.LastCaller),
            HasOnlyInitial = bucket.HasOnlyInitial,
        };
    }

    public OpEffect EffectOf(Standing result) => OpEffect.None;
}
