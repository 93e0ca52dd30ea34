using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

public sealed partial class RuleSet
{
    /// <summary>Explains for each rule, in order, whether and why it matches. It is slower than <see cref="Match"/>.</summary>
    public IReadOnlyList<RuleExplanation> Explain(in Attributes attributes)
    {
        var compiled = CompiledFor(attributes).All;
        var obstacles = new string?[Rules.Length];
        for (var i = 0; i < obstacles.Length; i++)
        {
            var isTarget = IsOverflowTarget(Rules[i]) && Rules[i].Mode != RuleMode.Off;
            obstacles[i] = isTarget ? "it applies only by overflow or by name" : compiled[i].FindObstacle(attributes);
        }

        var matches = Enumerable.Range(0, obstacles.Length).Where(i => obstacles[i] is null).ToList();
        foreach (var match in _replacements is null ? [] : matches)
        {
            obstacles[match] = _replacements!.FindReplacing(matches, match, attributes) is { } other ? $"'{other.Id}' applies instead" : null;
        }

        // Another spelling can add rules.
        var applying = new MatchBuffer(stackalloc int[16]);
        Match(attributes, ref applying);
        foreach (var index in applying.Items)
        {
            obstacles[index] = null;
        }

        applying.Dispose();
        var explanations = new RuleExplanation[Rules.Length];
        for (var i = 0; i < explanations.Length; i++)
        {
            explanations[i] = obstacles[i] is { } obstacle
                ? new(Rules[i], Matches: false, obstacle, Key: null)
                : ExplainMatch(Rules[i], AttributesFor(i, attributes));
        }

        return explanations;
    }

    /// <summary>
    /// Finds the rule that is closest to matching a request, and the reason why it does not match. It is the rule with the most conditions
    /// that hold, and the first of equal ones. Only the first 1,000 rules are checked. Null when no rule is in force.
    /// </summary>
    internal (Rule Rule, string Reason)? FindNearest(in Attributes attributes)
    {
        const int MostRules = 1_000;
        var compiled = CompiledFor(attributes).All;
        (Rule, string)? nearest = null;
        var most = -1;
        for (var i = 0; i < Math.Min(compiled.Length, MostRules); i++)
        {
            var holding = compiled[i].CountHolding(attributes, out var missing);
            (holding, missing) = !compiled[i].CanMatch ? (0, null) : (holding, missing);
            if (holding > most && Rules[i].Mode != RuleMode.Off && compiled[i].FindObstacle(attributes) is { } reason)
            {
                most = holding;
                nearest = (Rules[i], missing is null ? reason : reason + HintFor(missing, attributes));
            }
        }

        return nearest;
    }

    private static string HintFor(string missing, in Attributes attributes)
    {
        var names = new List<string>();
        for (var i = 0; i < attributes.Count; i++)
        {
            names.Add(attributes[i].Name);
        }

        return Nearest.Of(missing, names) is { } near ? $" (the request has '{ShownText.Of(near)}')" : "";
    }

    private static RuleExplanation ExplainMatch(Rule rule, in Attributes attributes)
    {
        var key = rule.KeyOf(attributes);
        var share = rule.Percent == 100 ? ""
            : KeyShare.Contains(key, rule.Percent) ? $"; enforced, as for {rule.Percent} percent of the keys"
            : $"; only counted, because it is enforced for {rule.Percent} percent of the keys";
        return new(rule, Matches: true, Describe(rule) + DescribePlan(rule, attributes) + share, key);
    }

    private static string Describe(Rule rule) =>
        rule.Match.Count == 0 && rule.Key.Count == 0
            ? "matches every request"
            : string.Join(
                ", ",
                rule.Match.Select(Describe).Concat(rule.Key.Select(part => $"attribute '{part.Attribute}' is there")).Distinct(StringComparer.Ordinal));

    private static string DescribePlan(Rule rule, in Attributes attributes) =>
        rule.Limit is FairShareSpec { By: var by } ? $"; the share of {by} '{ShownText.Of(attributes.Find(by))}'"
        : rule.Plans is not { } plans ? ""
        : attributes.FindPlan(plans.By) is { } value && plans.All.Any(plan => string.Equals(plan.Value, value, StringComparison.Ordinal)) ? $"; the limit of {plans.By} '{ShownText.Of(value)}'"
        : $"; the default limit for {plans.By}";

    private static string Describe(Condition condition) => condition.Kind switch
    {
        ConditionKind.Matches => $"{condition.Attribute} matches {condition.AnyOf()}",
        ConditionKind.Not => $"{condition.Attribute} does not match {condition.AnyOf()}",
        ConditionKind.Present => $"attribute '{condition.Attribute}' is there",
        _ => $"attribute '{condition.Attribute}' is absent",
    };
}
