using Throttle.Core.Rules;

namespace Throttle.Client.Rules;

/// <summary>
/// Finds edits that an older silo could not follow. The rule grain checks them, and so does its caller, because the grain itself may live
/// on such a silo.
/// </summary>
internal sealed class RuleGate(ClusterFormat format)
{
    /// <summary>Returns a fault for each rule that some silo cannot read.</summary>
    public List<RuleFault> FindFaults(RuleSet set)
    {
        var faults = new List<RuleFault>();
        foreach (var (index, rule) in set.Rules.Index())
        {
            var found = NewFeatureOf(rule);
            if (found is not null && !format.Has(ClusterFormat.HashesAndLongLists))
            {
                var (field, feature) = found.Value;
                faults.Add(new(
                    $"rules[{index}].{field}",
                    $"Rule '{rule.Id}': {feature} needs version 0.5.0 or later on every silo; finish the upgrade first."));
            }
        }

        return faults;
    }

    private static (string Field, string Feature)? NewFeatureOf(Rule rule)
    {
        if (rule.HashesKey())
        {
            return ("key", "|hash");
        }

        if (rule.OnError == OnError.Local)
        {
            return ("on-error", "on-error: local");
        }

        var hasLongList = rule.Match.Any(condition => condition.Patterns.Count > RuleLimits.MaxPatterns);
        return hasLongList ? ("match", $"a list of more than {RuleLimits.MaxPatterns} patterns") : null;
    }
}
