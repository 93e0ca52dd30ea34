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
            if (NewFieldOf(rule.Deliver) is { } field && !format.Has(ClusterFormat.DeliveryFields))
            {
                faults.Add(new(
                    $"rules[{index}].deliver.{field}",
                    $"Rule '{rule.Id}': deliver.{field} needs version 0.4.0 or later on every silo; finish the upgrade first."));
            }

            if (rule.Overflow is not null && !format.Has(ClusterFormat.Payers))
            {
                faults.Add(new(
                    $"rules[{index}].overflow",
                    $"Rule '{rule.Id}': overflow needs version 0.4.0 or later on every silo; finish the upgrade first."));
            }
        }

        return faults;
    }

    private static string? NewFieldOf(Delivery? delivery) => delivery switch
    {
        { Concurrency: > 1 } => "concurrency",
        { Paused: true } => "paused",
        { CountsAgainst: not null } => "counts-against",
        not null when delivery.Retention != Delivery.Default.Retention => "retention",
        _ => null,
    };
}
