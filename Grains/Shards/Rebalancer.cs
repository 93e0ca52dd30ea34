using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Client.Shards;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Brings shards to their homes, a few at a time: after a join or a crash, and before this silo stops.</summary>
/// <remarks>It only asks for openings. Each one takes its buckets by itself, so a step that fails loses nothing.</remarks>
internal sealed partial class Rebalancer(
    SiloContext silo, OwnedBuckets owned, ShardHomes homes, ShardDirectory directory, SiloAgents agents, HostMembership hosts,
    PeerLinks links, SiloMemory memory, IStorageProbe storage, ILocalSiloDetails self, ILogger<Rebalancer> log)
{
    // Calls to a moving shard wait for it, so a step must be short.
    private const int BucketsOfStep = 20_000;
    private const int MostAttempts = 15;

    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestGroupMove = TimeSpan.FromSeconds(2);

    public void Start()
    {
        var beforePause = default(MembershipVersion);
        silo.Loops.Repeat("The rebalancing of shards", NextPause, () => RebalanceAsync(beforePause));
        if (silo.Options.RebalanceInterval != Timeout.InfiniteTimeSpan)
        {
            silo.Loops.Run("The spreading of empty shards", SpreadAtJoinsAsync);
        }

        TimeSpan NextPause()
        {
            beforePause = hosts.CurrentSnapshot.Version;
            return silo.Options.RebalanceInterval;
        }
    }

    /// <summary>
    /// Gives a new silo its empty shards at once. Otherwise the first silo of a cluster would get all keys, and hand most of
    /// them over under load.
    /// </summary>
    private async Task SpreadAtJoinsAsync()
    {
        await memory.Restored.WaitAsync(silo.Loops.Stopping).ConfigureAwait(false);
        SiloAddress[] before = [self.SiloAddress];
        await foreach (var members in hosts.MembershipUpdates.WithCancellation(silo.Loops.Stopping).ConfigureAwait(false))
        {
            if (!IsSettled(members.Version))
            {
                continue;
            }

            var silos = homes.Staying;
            var hasGrown = silos.Except(before).Any();
            before = silos;
            if (hasGrown)
            {
                await TryMoveEmptyAsync([.. owned.Shards.All.Where(shard => IsStray(shard, silos))]).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Moves shards for as long as the members stay at this version.</summary>
    private async Task RebalanceAsync(MembershipVersion version)
    {
        if (!memory.Restored.IsCompleted || !IsSettled(version))
        {
            return;
        }

        var silos = homes.Staying;
        var strays = owned.Shards.All.Where(shard => IsStray(shard, silos));
        if (await TryMoveEmptyAsync([.. strays]).ConfigureAwait(false))
        {
            await BringHomeAsync(strays.Where(shard => shard.IsHeld), () => IsSettled(version)).ConfigureAwait(false);
        }
    }

    /// <summary>Brings home those of the shards that have no buckets, in a few messages for all of them.</summary>
    /// <returns>False if a host does not answer.</returns>
    private async Task<bool> TryMoveEmptyAsync(Shard[] shards)
    {
        if (shards.Length > 0 && !await directory.TryLocateAllAsync(shards).ConfigureAwait(false))
        {
            return false;
        }

        await MoveEmptyAsync(shards).ConfigureAwait(false);
        return true;
    }

    private async Task MoveEmptyAsync(Shard[] shards)
    {
        var empty = Array.FindAll(shards, shard => shard is { IsHeld: true, IsEmpty: true } && !HasMoved(shard));
        await directory.OpenAtHomeAsync(empty).ConfigureAwait(false);
        var moving = Task.WhenAll(empty.Select(WaitForMoveAsync));
        await moving.WaitAsync(LongestGroupMove, silo.RealTime, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool IsSettled(MembershipVersion version) =>
        hosts.CurrentSnapshot.Version == version && owned.IsOpen && homes.Staying is var staying
        && staying.Contains(self.SiloAddress) && staying.Length == agents.ActiveSilos.Length;

    /// <summary>Unused shards open ahead of their first key, because a silent host would hold up their opening.</summary>
    private bool IsStray(Shard shard, SiloAddress[] silos)
    {
        if (!silo.Options.OpensUnusedShards && !shard.HasBuckets && !directory.WasFound(shard))
        {
            return false;
        }

        return (shard.State == ShardState.Closed && shard.IsHeld) || !ShardHome.Of(shard.Number, silos).Equals(directory.Find(shard));
    }

    /// <summary>Moves all shards away, for as long as another silo stays.</summary>
    public async Task HandOverAsync(CancellationToken cancellationToken)
    {
        homes.Exclude(self.SiloAddress);
        for (var pass = 1; !cancellationToken.IsCancellationRequested; pass++)
        {
            var listeners = agents.ActiveSilos.Except([self.SiloAddress, .. links.Unreachable]);
            await agents.AskAsync(listeners, agent => agent.ExcludeAsync(self.SiloAddress), cancellationToken).ConfigureAwait(false);

            // An empty shard that stayed would take new keys, and so keep the handover from ending.
            if (MayGoOn())
            {
                // A host that is silent for this silo may still answer the openings of the others.
                Shard[] all = [.. owned.Shards.All.Where(MustLeave)];
                await (links.Unreachable.Length > 0 ? MoveEmptyAsync(all) : TryMoveEmptyAsync(all)).ConfigureAwait(false);
            }

            var held = owned.Shards.All.OrderByDescending(shard => shard.HasBuckets).Where(MustLeave);
            foreach (var step in HandoverPace.Stop.Split(held, CountMostOfStep(), silo.RealTime).TakeWhile(_ => MayGoOn()))
            {
                await MoveAsync(step, MayGoOn).ConfigureAwait(false);
            }

            if (!MayGoOn() || !owned.Shards.All.Any(MustLeave))
            {
                return;
            }

            await directory.PauseAsync(pass, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool MayGoOn() => owned.IsOpen && homes.Staying.Length > 0 && !cancellationToken.IsCancellationRequested;

        static bool MustLeave(Shard shard) => shard.IsHeld || shard.Claim is not null;
    }

    private async Task BringHomeAsync(IEnumerable<Shard> strays, Func<bool> mayGoOn)
    {
        foreach (var step in HandoverPace.Background.Split(strays, CountMostOfStep(), silo.RealTime).TakeWhile(_ => mayGoOn()))
        {
            // A closing shard waits for the writes of its stored buckets, and its other keys would wait with it.
            if (Array.Exists(step, shard => shard is { HasBuckets: true, State: not ShardState.Closed })
                && await storage.CheckAsync(silo.Draining).ConfigureAwait(false) is not null)
            {
                LogPostponed(log);
                return;
            }

            await MoveAsync(step, mayGoOn).ConfigureAwait(false);
        }
    }

    private int CountMostOfStep()
    {
        var bucketsOfShard = owned.CountToHandOver / Math.Max(1, owned.Shards.All.Count(shard => shard.HasBuckets));
        return (int)Math.Max(1, BucketsOfStep / Math.Max(1, bucketsOfShard));
    }

    /// <summary>Waits for the whole step. If a silent host holds up the openings, further steps would only make more callers wait.</summary>
    private async Task MoveAsync(Shard[] step, Func<bool> mayGoOn)
    {
        for (var (left, attempt) = (step, 1); left.Length > 0 && attempt <= MostAttempts && mayGoOn(); attempt++)
        {
            var moves = Array.ConvertAll(left, MoveAsync);
            await Task.WhenAll(moves).WaitAsync(LongestStep, silo.RealTime, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            left = [.. left.Where((_, i) => !moves[i].IsCompleted)];
        }
    }

    private async Task MoveAsync(Shard shard)
    {
        await directory.OpenAtHomeAsync([shard]).ConfigureAwait(false);
        await WaitForMoveAsync(shard).ConfigureAwait(false);
    }

    private Task WaitForMoveAsync(Shard shard)
    {
        var changed = shard.Changed;
        return HasMoved(shard) ? Task.CompletedTask : changed;
    }

    /// <summary>Whether the shard has left this silo, or has opened here to stay.</summary>
    private bool HasMoved(Shard shard)
    {
        if (shard.State == ShardState.Open)
        {
            return self.SiloAddress.Equals(homes.Find(shard.Number));
        }

        return !shard.IsHeld && shard.Claim is null;
    }

    [LoggerMessage(1, LogLevel.Warning, "Storage cannot be read, so this silo keeps the shards that belong on other silos until storage is back")]
    private static partial void LogPostponed(ILogger log);
}
