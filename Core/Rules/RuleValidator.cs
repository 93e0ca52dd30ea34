using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>Validates a set of rules.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RuleValidator
{
    /// <summary>
    /// Returns every fault of the set: first those of each rule, then those between rules. Paths look like <c>rules[2].limit.capacity</c>.
    /// </summary>
    public static IReadOnlyList<RuleFault> Validate(IReadOnlyList<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var faults = new List<RuleFault>();
        if (rules.Count > RuleLimits.MaxRules)
        {
            faults.Add(new RuleFault("rules", $"There are {rules.Count} rules; use at most {RuleLimits.MaxRules}."));
            return faults;
        }

        var firstPlaces = new Dictionary<string, int>(StringComparer.Ordinal);
        var validAlone = new List<int>();
        for (var i = 0; i < rules.Count; i++)
        {
            var earlierFaults = faults.Count;
            CheckOne(rules[i], i, faults);
            if (faults.Count == earlierFaults)
            {
                validAlone.Add(i);
            }

            if (rules[i]?.Id is { Length: > 0 } id && !firstPlaces.TryAdd(id, i))
            {
                faults.Add(Fault(rules[i], i, "id", $"the id is that of rules[{firstPlaces[id]}] too; ids must be unique"));
            }
        }

        CheckBuckets(rules, firstPlaces, faults);
        new ReplacementCheck(rules, firstPlaces, (i, field, message) => faults.Add(Fault(rules[i], i, field, message))).Run();
        foreach (var i in validAlone)
        {
            CheckNamedRules(rules, i, firstPlaces, faults);
        }

        return faults;
    }

    /// <summary>Returns the faults of a rule by itself, whose set is not known yet. Paths start at <c>rules[0]</c>.</summary>
    public static IReadOnlyList<RuleFault> ValidateAlone(Rule rule)
    {
        var faults = new List<RuleFault>();
        CheckOne(rule, 0, faults);
        return faults;
    }

    /// <summary>Ids and the names of buckets share one namespace, so that a hold or an override never means two rules.</summary>
    private static void CheckBuckets(IReadOnlyList<Rule> rules, Dictionary<string, int> ids, List<RuleFault> faults)
    {
        var owners = new Dictionary<string, int>(ids, StringComparer.Ordinal);
        for (var i = 0; i < rules.Count; i++)
        {
            if (rules[i]?.Buckets is { } buckets && !owners.TryAdd(buckets, i) && owners[buckets] != i)
            {
                faults.Add(Fault(
                    rules[i], i, "buckets", $"buckets is '{ShownText.Of(buckets)}', which rules[{owners[buckets]}] has as its id or its buckets; two rules cannot share the name"));
            }
        }
    }

    private static void CheckNamedRules(IReadOnlyList<Rule> rules, int index, Dictionary<string, int> places, List<RuleFault> faults)
    {
        var rule = rules[index];
        if (CountedRules.FaultOf(rule, rules, places) is { } ofQueue)
        {
            faults.Add(Fault(rule, index, CountedRules.Field, ofQueue));
        }

        if (OverflowRules.FaultOf(rule, rules, places) is { } ofOverflow)
        {
            faults.Add(Fault(rule, index, OverflowRules.Field, ofOverflow));
        }
    }

    private static void CheckOne(Rule? rule, int index, List<RuleFault> faults)
    {
        if (rule is null)
        {
            faults.Add(Fault(rule, index, "", "there is none"));
        }
        else
        {
            RuleFields.Check(rule, (field, message) => faults.Add(Fault(rule, index, field, message)));
        }
    }

    private static RuleFault Fault(Rule? rule, int index, string field, string message)
    {
        var name = string.IsNullOrEmpty(rule?.Id) ? $"Rule {index + 1}" : $"Rule '{ShownText.Of(rule.Id)}'";
        return new(field.Length == 0 ? $"rules[{index}]" : $"rules[{index}].{field}", $"{name}: {message}.");
    }
}
