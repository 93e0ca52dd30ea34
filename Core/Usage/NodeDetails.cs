using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>The state of a node.</summary>
/// <param name="Version">The version of the program.</param>
/// <param name="StartedAt">The start of the node.</param>
/// <param name="RulesVersion">The version of the rules that the node applies.</param>
/// <param name="Buckets">The number of buckets in the memory of the node.</param>
/// <param name="Storage">How the node's storage works; null for a node without storage.</param>
/// <param name="Peers">The other regions to which this node reports what the region has granted. In a cluster, one node does this for all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeDetails(
    string Version, DateTimeOffset StartedAt, long RulesVersion, long Buckets, StorageDetails? Storage, IReadOnlyList<PeerStatus> Peers)
{
    /// <summary>The names of the active nodes that do not answer this one.</summary>
    internal IReadOnlyList<string> Unreachable { get; init; } = [];
}
