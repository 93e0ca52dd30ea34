using Throttle.Core;
using Throttle.Core.Engine;

namespace Throttle.AspNetCore.Requests;

/// <summary>A rule can have a bucket for each reading of a path, but the header fields name it once.</summary>
internal static class StrictestAnswers
{
    /// <summary>Returns a decision with only the strictest answer of each rule.</summary>
    public static Decision Of(Decision decision)
    {
        if (decision.Rule is null || decision.Rules.Count < 2)
        {
            return decision;
        }

        var groups = decision.Rules.GroupBy(answer => answer.Rule.Id, StringComparer.Ordinal);
        RuleDecision[] rules = [.. groups.Select(answers => answers.Aggregate(Stricter))];
        if (rules.Length == decision.Rules.Count)
        {
            return decision;
        }

        var decisive = Array.FindIndex(rules, answer => answer.Rule.Id == decision.Rule.Id);
        rules[decisive] = decision.Single;
        return Decision.Of(default, rules, decisive, decision.IsAllowed, TimeSpan.Zero, decision.At).WithRetryHint(decision.RetryHint);
    }

    private static RuleDecision Stricter(RuleDecision one, RuleDecision other) => DecisionMaker.IsMoreDecisive(other, one) ? other : one;
}
