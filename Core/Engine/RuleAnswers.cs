using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Interprets the answer of one bucket for a request that needs several.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RuleAnswers
{
    /// <summary>Whether this answer refuses the whole request.</summary>
    public static bool Stops(this in Answer<LimiterDecision> answer, Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return answer.IsStale || (answer.Error is null ? !answer.Value.IsAllowed : rule.OnError == OnError.Deny);
    }

    /// <summary>A limiter does not know that its block is an override with an end, after which a retry makes sense.</summary>
    internal static LimiterDecision WithEndOfBlock(Rule rule, in LimiterDecision decision, MonotonicClock clock) =>
        decision.NeverFits && rule is { Limit: BlockSpec, Override.Until: { } until } && Math.Max(1, until.UtcTicks - clock.Now) is var left
            ? LimiterDecision.Refused(limit: 0, remaining: 0, left, left)
            : decision;
}
