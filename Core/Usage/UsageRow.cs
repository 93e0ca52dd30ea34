namespace Throttle.Core.Usage;

/// <summary>The counts of one rule on one node.</summary>
/// <param name="Rule">The id of the rule, or <see cref="UsageReport.RemovedRules"/>.</param>
/// <param name="Node">The name of the node, or <see cref="UsageReport.EarlierNodes"/>.</param>
/// <param name="Counts">The counts.</param>
public readonly record struct UsageRow(string Rule, string Node, UsageCounts Counts);
