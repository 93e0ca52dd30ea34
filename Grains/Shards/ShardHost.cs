using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Answers the silos that look for a shard or open it. Safe for concurrent use.</summary>
internal sealed class ShardHost(
    SiloContext silo, OwnedBuckets owned, ShardDirectory directory, HostMembership hosts, ClusterLosses losses, SiloMemory memory,
    ShardOpener openings, UnpackingLimit unpacking)
{
    // Less than another silo waits for an answer.
    private static readonly TimeSpan LongestDrain = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc cref="ISiloAgent.ConsentAsync"/>
    public async Task<bool?> ConsentAsync(int shard, SiloAddress opener, MembershipVersion members)
    {
        var answers = await ConsentEachAsync([shard], opener, members).ConfigureAwait(false);
        return answers[0];
    }

    /// <inheritdoc cref="ISiloAgent.ConsentEachAsync"/>
    public async Task<bool?[]> ConsentEachAsync(int[] shards, SiloAddress opener, MembershipVersion members)
    {
        // A later opening on this silo must know the opener, or it would not ask it.
        await losses.CatchUpAsync(members).ConfigureAwait(false);
        return Array.ConvertAll(shards, shard => Consent(shard, opener));
    }

    /// <inheritdoc cref="ISiloAgent.TakePagesAsync"/>
    public Task<ShardPage?[]> TakePagesAsync(int[] shards, SiloAddress opener, long[] acknowledged) =>
        Task.WhenAll(shards.Select((shard, i) => TakePageAsync(shard, opener, acknowledged[i])));

    /// <inheritdoc cref="ISiloAgent.TakePageAsync"/>
    public async Task<ShardPage?> TakePageAsync(int shard, SiloAddress opener, long acknowledged)
    {
        if (!Listens(opener) || !unpacking.TryBegin(owned.Shards[shard]))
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

    /// <inheritdoc cref="ISiloAgent.ListShardsAsync"/>
    public ShardList List() => new(
        NumbersOf(shard => shard.Claim is not null || shard.State == ShardState.Open),
        NumbersOf(shard => shard.IsHeld || !memory.Restored.IsCompleted));

    /// <inheritdoc cref="ISiloAgent.OpenShardsAsync"/>
    public bool Open(int[] shards) => openings.TryBegin(Array.ConvertAll(shards, number => owned.Shards[number]));

    private int[] NumbersOf(Func<Shard, bool> isListed) => [.. owned.Shards.All.Where(isListed).Select(shard => shard.Number)];

    private bool? Consent(int shard, SiloAddress opener)
    {
        var hasBuckets = Listens(opener) ? owned.Shards[shard].Consent() : null;
        if (hasBuckets is not null)
        {
            directory.Learn(shard, opener);
        }

        return hasBuckets;
    }

    private bool Listens(SiloAddress other) =>
        memory.Phase == MemoryPhase.Serving && hosts.CurrentSnapshot.GetSiloStatus(other) is SiloStatus.Active or SiloStatus.ShuttingDown;
}
