using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Client.Rules;

/// <summary>Finds overrides that an older silo could not follow. The rule grain and its caller both check them.</summary>
internal sealed class OverrideGate(ClusterFormat format)
{
    /// <summary>Returns the fault of an override in its stored form; null if every silo can follow it.</summary>
    public RuleFault? FindFault(KeyOverride value, RuleSet set)
    {
        if (format.Has(ClusterFormat.PlanOverrides))
        {
            return null;
        }

        if (value.Plan is not null)
        {
            return FaultOf(value, "plan", "plan");
        }

        var index = set.IndexOfBuckets(value.Rule);
        var hasOtherAlgorithm = index >= 0 && value.Limit.HasBuckets && value.Limit.Kind != set.Rules[index].LimitFor(null).Kind;
        return hasOtherAlgorithm ? FaultOf(value, "limit", "the algorithm of another plan") : null;
    }

    private static RuleFault FaultOf(KeyOverride value, string path, string feature) => new(
        path, $"Override of '{ShownText.Of(value.Key)}': {feature} needs version 0.4.0 or later on every silo; finish the upgrade first.");
}
