using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>Checks <see cref="Rule.Overflow"/>.</summary>
internal static class OverflowRules
{
    /// <summary>The name of the field.</summary>
    public const string Field = "overflow";

    /// <summary>The most rules in a chain. A request asks them one after the other.</summary>
    public const int LongestChain = 8;

    // The ids among which a similar one is looked for, so that many faults cost little.
    private const int MostCompared = 1_000;

    /// <summary>Reports the faults that do not depend on other rules.</summary>
    public static void CheckAlone(Rule rule, Action<string, string> add)
    {
        if (rule.Overflow is null)
        {
            return;
        }

        if (UnsuitableLimitOf(rule) is { } limit)
        {
            add(Field, $"{Field} does not go with algorithm {limit.Algorithm}; remove the field");
        }
        else if (rule.AllLimits.Any(one => one is { HasLockout: true }))
        {
            add(Field, $"{Field} does not go with lockout; leave one of them out");
        }
        else if (rule.Prefetch.Permits > 0)
        {
            add(Field, $"{Field} does not go with prefetch; leave one of them out");
        }
        else if (rule.OnError == OnError.Local)
        {
            add(Field, $"{Field} does not go with on-error local, whose count must not make another rule pay; use allow or deny");
        }
    }

    /// <summary>Returns the fault between a rule and its target; null if there is none.</summary>
    /// <param name="rule">A rule that is valid by itself.</param>
    /// <param name="rules">All rules, which may have faults.</param>
    /// <param name="places">The first place of each id.</param>
    public static string? FaultOf(Rule rule, IReadOnlyList<Rule> rules, Dictionary<string, int> places)
    {
        if (rule.Overflow is not { } id)
        {
            return null;
        }

        if (!places.TryGetValue(id, out var place))
        {
            var others = places.Keys.Where(other => other != rule.Id).Take(MostCompared);
            var advice = Nearest.Of(id, others) is { } similar ? $"'{similar}' is similar" : "add that rule, or remove the field";
            return $"{Field} names '{id}', and there is no such rule; {advice}";
        }

        var target = rules[place];
        return RuleValidator.ValidateAlone(target).Count > 0 ? null : FaultOfChain(rule, rules, places) ?? FaultOfTarget(rule, target);
    }

    private static LimiterSpec? UnsuitableLimitOf(Rule rule) =>
        rule.AllLimits.FirstOrDefault(limit => limit is QueueSpec or ConcurrencySpec or SpacingSpec);

    private static string? FaultOfChain(Rule rule, IReadOnlyList<Rule> rules, Dictionary<string, int> places)
    {
        List<string> chain = [rule.Id];
        while (rule.Overflow is { } id && places.TryGetValue(id, out var place))
        {
            if (chain.Contains(id))
            {
                return $"{Field} leads into a cycle: {string.Join(", ", chain)}, {id}; remove the field from one of these rules";
            }

            if (chain.Count == LongestChain)
            {
                return $"{Field} starts a chain of more than {LongestChain} rules; use at most {LongestChain}";
            }

            chain.Add(id);
            rule = rules[place];
        }

        return null;
    }

    private static string? FaultOfTarget(Rule rule, Rule target)
    {
        var names = $"{Field} names '{target.Id}'";
        if (target.Key != rule.Key)
        {
            return $"{names}, whose key is [{string.Join(", ", target.Key)}]; give both rules the key [{string.Join(", ", rule.Key)}]";
        }

        if (UnsuitableLimitOf(target) is { } limit)
        {
            return $"{names}, whose algorithm {limit.Algorithm} cannot pay for another rule; name a balance, a quota or a rate";
        }

        if (target.OnError == OnError.Local)
        {
            return $"{names}, whose on-error is local; give that rule allow or deny";
        }

        if (target.Match.Count > 0 || target.InsteadOf.Count > 0)
        {
            var unused = target.Match.Count > 0 ? "match" : "instead-of";
            return $"{names}, which then applies only by overflow or by name; remove its {unused}";
        }

        return null;
    }
}
