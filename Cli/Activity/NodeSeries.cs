namespace Throttle.Cli.Activity;

/// <summary>A node's answer to <c>GET /v1/series</c>, as far as it is shown.</summary>
internal sealed record NodeSeries(IReadOnlyList<NodeSeries.RuleSlots> Rules, NodeLatency Latency, NodeSeries.RequestCounts? Requests = null)
{
    internal sealed record RequestCounts(long Allowed, long Refused);

    internal sealed record RuleSlots(IReadOnlyList<long> Allowed, IReadOnlyList<long> Refused, IReadOnlyList<long> ShadowRefused, IReadOnlyList<long> Errors);
}
