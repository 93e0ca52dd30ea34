using Throttle.Client.Buckets;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The end of a silo's memory without a handover or a snapshot.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="At">The instant at which it crashed, or was declared dead.</param>
/// <param name="KeptShards">The shards that were open on other silos.</param>
internal sealed record Loss(Silo Silo, long At, HashSet<int> KeptShards)
{
    /// <summary>Whether the silo may have had a key, and has ended or run beside its successor in an interval.</summary>
    public bool Hits(string owner, string key, long begin, long end) =>
        At <= end && (Silo.EndedAt ?? end) >= begin && MayHaveHad(owner, key);

    public bool MayHaveHad(string owner, string key) => !KeptShards.Contains(ShardNumber.Of(owner, key));
}
