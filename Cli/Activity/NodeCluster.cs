namespace Throttle.Cli.Activity;

/// <summary>A node's answer to <c>GET /v1/cluster</c>, as far as it is shown.</summary>
internal sealed record NodeCluster(IReadOnlyList<NodeCluster.Node> Nodes, long RulesVersion, IReadOnlyList<NodeCluster.Region> Regions)
{
    internal sealed record Node(
        string Name, string Status, string? Version, decimal? StartedAt, long? RulesVersion, long? Buckets, Storage? Storage,
        IReadOnlyList<string>? Unreachable = null);

    internal sealed record Storage(long Writes, long Errors, decimal? P99, string? Problem = null);

    internal sealed record Region(string Name, long Behind);
}
