using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The counts of one rule on one node.</summary>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Node">The name of the node; empty when the report names it.</param>
/// <param name="Counts">The counts.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleUsageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleUsageWire(
    [property: Id(0)] string Rule,
    [property: Id(1)] string Node,
    [property: Id(2)] UsageCountsWire Counts);
