using System.ComponentModel;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Grains.Interfaces;

/// <summary>The counts of all nodes.</summary>
/// <param name="SinceTicks">The start of the counts, in ticks.</param>
/// <param name="Nodes">The nodes.</param>
/// <param name="Rows">The counts that are not zero, by rule and node.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.UsageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageWire(
    [property: Id(0)] long SinceTicks,
    [property: Id(1)] UsageNodeWire[] Nodes,
    [property: Id(2)] RuleUsageWire[] Rows)
{
    /// <summary>Converts a report to its wire form.</summary>
    public static UsageWire From(UsageReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new(
            report.Since.UtcTicks,
            [.. report.Nodes.Select(node => new UsageNodeWire(node.Name, node.HasEnded))],
            [.. report.Rows.Select(row => new RuleUsageWire(row.Rule, row.Node, UsageCountsWire.From(row.Counts)))]);
    }

    /// <summary>Converts the wire form back to a report.</summary>
    public UsageReport ToReport() => new(
        Ticks.ToInstant(SinceTicks),
        [.. Nodes.Select(node => new UsageNode(node.Node, node.HasEnded))],
        [.. Rows.Select(row => new UsageRow(row.Rule, row.Node, row.Counts.ToCounts()))]);
}
