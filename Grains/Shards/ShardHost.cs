using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Answers the silos that open a shard. Safe for concurrent use.</summary>
internal sealed partial class ShardHost(
    SiloContext silo, OwnedBuckets owned, ShardDirectory directory, HostMembership hosts, ClusterLosses losses, ILogger<ShardHost> log)
{
    // Less than another silo waits for an answer.
    private static readonly TimeSpan LongestDrain = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether this silo takes part in openings. The first one ends the time in which it could stop without shards.</summary>
    public bool TryUseShards()
    {
        var (wasInUse, isInUse) = (owned.Shards.IsInUse, !silo.Format.Lacks(ClusterFormat.Shards) && owned.Shards.TryUse());
        if (isInUse && !wasInUse)
        {
            LogSwitching(log);
        }

        return isInUse;
    }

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

    /// <summary>Keeps a bucket that Orleans has migrated into a closed shard, unless the shard may have opened without its sender.</summary>
    public bool TryKeep(Shard shard, ShardItem item, SiloAddress sender) => IsHost(sender) && shard.TryReceive(shard.Grain, [item]);

    /// <summary>Gives up all shards if a silo has joined that knows none. It would otherwise own their keys a second time.</summary>
    public async Task FallBackIfNeededAsync(CancellationToken cancellationToken)
    {
        if (!owned.Shards.IsInUse || !silo.Format.Lacks(ClusterFormat.Shards))
        {
            return;
        }

        LogFallingBack(log);
        owned.Shards.StopUsing();
        while (!owned.Shards.IsInUse)
        {
            losses.Learn(TimeSpan.Zero);
            if (owned.Shards.All.Count(shard => !shard.TryFallBack()) == 0)
            {
                return;
            }

            await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(false);
        }
    }

    private bool Listens(SiloAddress opener) => IsHost(opener) && TryUseShards();

    private bool IsHost(SiloAddress other) => hosts.CurrentSnapshot.GetSiloStatus(other) is SiloStatus.Active or SiloStatus.ShuttingDown;

    [LoggerMessage(
        1,
        LogLevel.Error,
        "A silo of version 0.2.0 has joined after the upgrade. In-memory buckets therefore start again empty, as after a crash. Upgrade that silo")]
    private static partial void LogFallingBack(ILogger log);

    [LoggerMessage(2, LogLevel.Information, "All silos are upgraded, so the cluster switches to shards")]
    private static partial void LogSwitching(ILogger log);
}
