using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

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
}
