using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Answers the silos that open a shard. Safe for concurrent use.</summary>
internal sealed class ShardHost(
    SiloContext silo, OwnedBuckets owned, ShardDirectory directory, HostMembership hosts, ClusterLosses losses, SiloMemory memory)
{
    // Less than another silo waits for an answer.
    private static readonly TimeSpan LongestDrain = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc cref="ISiloAgent.ConsentAsync"/>
    public async Task<bool?> ConsentAsync(int shard, SiloAddress opener, MembershipVersion members)
    {
        // A later opening on this silo must know the opener, or it would not ask it.
        await losses.CatchUpAsync(members).ConfigureAwait(false);
        var hasBuckets = Listens(opener) ? owned.Shards[shard].Consent(grain: null) : null;
        if (hasBuckets is not null)
        {
            directory.Learn(shard, opener);
        }

        return hasBuckets;
    }

    /// <inheritdoc cref="ISiloAgent.TakePageAsync"/>
    public async Task<ShardPage?> TakePageAsync(int shard, SiloAddress opener, long acknowledged)
    {
        if (!Listens(opener))
        {
            return null;
        }

        var page = owned.Shards[shard].TryTakePage(acknowledged, out var ending);
        if (ending is null)
        {
            return page;
        }

        await ending.WaitAsync(LongestDrain, silo.RealTime, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return owned.Shards[shard].TryTakePage(acknowledged, out _);
    }

    /// <inheritdoc cref="ISiloAgent.GetMovesAsync"/>
    public ShardMoves GetMoves(long since) => new(
        owned.Shards.LatestMove, [.. owned.Shards.All.Where(shard => shard.HasMovedSince(since)).Select(shard => shard.Number)],
        hosts.CurrentSnapshot.Version.Value);

    private bool Listens(SiloAddress other) =>
        memory.Phase == MemoryPhase.Serving && hosts.CurrentSnapshot.GetSiloStatus(other) is SiloStatus.Active or SiloStatus.ShuttingDown;
}
