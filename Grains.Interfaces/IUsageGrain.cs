using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The decisions of all nodes of the cluster. There is one such grain, with the key <see cref="Key"/>. Nodes report to it every few
/// seconds; single decisions do not involve it.
/// </summary>
[Alias("throttle.IUsageGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IUsageGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "usage";

    /// <summary>
    /// Receives a node's totals for some rules since its count started. Lost, late and repeated reports do no harm in the end.
    /// </summary>
    /// <param name="node">The unique name of the node.</param>
    /// <param name="incarnation">When its count started, in ticks.</param>
    /// <param name="rules">The totals. Other rules do not change. An empty list only shows that the node is alive.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The report may still be accepted.</param>
    [Alias("Report")]
    ValueTask<UsageReply> ReportAsync(
        string node, long incarnation, RuleUsageWire[] rules, CancellationToken cancellationToken = default);

    /// <summary>Returns everything that was reported.</summary>
    [Alias("Get")]
    ValueTask<UsageWire> GetAsync(CancellationToken cancellationToken = default);
}
