using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Inline;

/// <summary>The action of an inline call. The bucket already has the call's limit.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Permits">0 or more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InlineOp(InlineAction Action, long Permits) : IBucketOp<LimiterDecision>
{
    public bool IsRepeatable => Action == InlineAction.Look;

    internal Demand Demand => new(Action is InlineAction.Take or InlineAction.Drain ? Permits : 0);

    public LimiterDecision Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        switch (Action)
        {
            case InlineAction.Take:
                return bucket.Acquire(Permits);
            case InlineAction.Drain:
                return Drain(ref bucket);
            case InlineAction.GiveBack:
                bucket.GiveBack(Permits);
                return bucket.Peek(0);
            case InlineAction.Reset:
                bucket.Reset();
                return bucket.Acquire(Permits);
            case InlineAction.Look:
                return bucket.Peek(0);
            default:
                var before = bucket.Peek(0);
                bucket.Reset();
                return before;
        }
    }

    public OpEffect EffectOf(LimiterDecision result) => Action switch
    {
        InlineAction.Look => OpEffect.None,
        InlineAction.GiveBack => OpEffect.SaveLater,
        InlineAction.Reset or InlineAction.Forget => OpEffect.SaveExactlyFirst,
        _ => OpEffect.SaveFirst,
    };

    private LimiterDecision Drain<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        var decision = bucket.Acquire(Permits);
        if (decision.IsAllowed)
        {
            return decision;
        }

        bucket.Acquire(decision.Remaining);
        return bucket.Peek(Permits);
    }
}
