namespace Throttle.Core.Rules;

/// <summary>Checks the rules that queues name in <see cref="Delivery.CountsAgainst"/>.</summary>
internal static class CountedRules
{
    /// <summary>The path of the field within a rule.</summary>
    public const string Field = "deliver.counts-against";

    // The ids among which a similar one is looked for, so that many faults cost little.
    private const int MostCompared = 1_000;

    /// <summary>Returns the fault of a rule's field; null if it has none.</summary>
    /// <param name="queue">A rule that is valid by itself.</param>
    /// <param name="rules">All rules, which may have faults.</param>
    /// <param name="places">The first place of each id.</param>
    public static string? FaultOf(Rule queue, IReadOnlyList<Rule> rules, Dictionary<string, int> places)
    {
        if (queue.Deliver?.CountsAgainst is not { } id)
        {
            return null;
        }

        if (id == queue.Id)
        {
            return $"{Field} names the rule itself; name another rule, or remove the field";
        }

        if (!places.TryGetValue(id, out var place))
        {
            var others = places.Keys.Where(other => other != queue.Id).Take(MostCompared);
            var advice = Nearest.Of(id, others) is { } similar ? $"'{similar}' is similar" : "add that rule, or remove the field";
            return $"{Field} names '{id}', and there is no such rule; {advice}";
        }

        if (RuleValidator.ValidateAlone(rules[place]).Count > 0)
        {
            return null;
        }

        // A queue admits work by the times of a single bucket.
        if (rules[place].Overflow is not null)
        {
            return $"{Field} names '{id}', which has an overflow; name a rule without one";
        }

        // The conditions of a rule do not apply where it is named.
        var needed = RuleNames.ReadBy(rules[place] with { Match = [] });
        var missing = string.Join(", ", needed.Except(queue.Key.Select(part => part.Attribute), StringComparer.Ordinal));
        return missing.Length == 0
            ? HashFaultOf(queue, rules[place])
            : $"{Field} names '{id}', which needs attributes that this queue's key lacks: {missing}; add them, or name another rule";
    }

    /// <summary>Returns a warning for each named rule that also limits ordinary requests, although no condition asks for that.</summary>
    public static IEnumerable<RuleWarning> Warnings(IReadOnlyList<Rule> rules)
    {
        var named = rules.Select(rule => rule.Deliver?.CountsAgainst).ToHashSet(StringComparer.Ordinal);
        named.ExceptWith(rules.Select(rule => rule.Overflow));
        return
            from rule in rules
            where named.Contains(rule.Id) && rule is { OnlyByName: false, Match.Count: 0, Mode: not RuleMode.Off }
            select new RuleWarning(rule.Id, "deliveries count against it, and it also limits ordinary requests; "
                + "add only-by-name: true, or a match for the requests that share it.");
    }

    /// <summary>A queue knows only the hash of a value. The other rule must make the same hash, and not need the value.</summary>
    private static string? HashFaultOf(Rule queue, Rule other)
    {
        foreach (var part in queue.Key.Where(part => part.Hashes))
        {
            var rest = other with { Match = [], Key = [.. other.Key.Where(own => !own.Equals(part))] };
            if (RuleNames.ReadBy(rest).Contains(part.Attribute, StringComparer.Ordinal))
            {
                return $"{Field} names '{other.Id}', which needs the value of '{part.Attribute}', but this queue keeps only its hash; "
                    + $"let that rule use the attribute only as the key part '{part}'";
            }
        }

        return null;
    }
}
