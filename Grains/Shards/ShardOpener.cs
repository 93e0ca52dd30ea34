using System.Diagnostics;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Opens shards on this silo. Safe for concurrent use.</summary>
/// <remarks>
/// Two silos that open a shard at once ask each other, and at least one refuses. So no key gets a second owner. After a refusal, only the
/// shard's home tries again.
/// </remarks>
internal sealed class ShardOpener(
    SiloContext silo, SiloAgents agents, HostMembership hosts, ClusterLosses losses, SiloMemory memory, OwnedBuckets owned,
    ShardDirectory directory, ShardHomes homes, ShardSurvey survey, SiloLife life, ILocalSiloDetails self)
{
    private const int MostPatienceSeconds = 5;

    // Refusals take about half a second until then.
    private const int AttemptsBeforeYielding = 9;

    private readonly TokenBucketReferences _buckets = new(silo.Grains);
    private readonly Lock _gate = new();

    /// <inheritdoc cref="ISiloAgent.OpenShardsAsync"/>
    public bool TryBegin(Shard[] shards)
    {
        var claim = new object();
        Shard[] claimed;
        lock (_gate)
        {
            if (life.Phase >= SiloPhase.Leaving)
            {
                return false;
            }

            claimed = Array.FindAll(shards, shard => shard.TryBegin(claim));
        }

        OpenAsync(claimed, claim).Ignore();
        return true;
    }

    /// <summary>Repeats an opening until it succeeds, or its claim ends. A silent host holds it up until it is declared dead.</summary>
    private async Task OpenAsync(Shard[] shards, object claim)
    {
        await memory.Restored.ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            var collected = await CollectAsync(shards, claim, attempt).ConfigureAwait(false);
            Array.ForEach(collected, shard => Open(shard, claim));
            EndClaims(shards, claim);
            if (attempt >= AttemptsBeforeYielding)
            {
                await YieldAsync(shards, claim).ConfigureAwait(false);
            }

            shards = [.. shards.Except(collected).Where(shard => shard.Claim == claim)];
            if (shards.Length == 0)
            {
                return;
            }

            await directory.PauseAsync(attempt, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Ends all openings of a leaving silo. No page may arrive after its goodbye or its snapshot.</summary>
    public void Stop()
    {
        Debug.Assert(life.Phase >= SiloPhase.Leaving, "No new opening can begin.");
        lock (_gate)
        {
            foreach (var shard in owned.Shards.All)
            {
                if (shard.Claim is { } claim)
                {
                    shard.End(claim);
                }
            }
        }
    }

    private Task<Shard[]> CollectAsync(Shard[] shards, object claim, int attempt)
    {
        var members = hosts.CurrentSnapshot;
        var claimed = Array.FindAll(shards, shard => shard.Claim == claim);

        // While this silo is not active, another one may have stored the shard and ended. Without contact, as after a long
        // pause, it may have been declared dead, and would take the shard with it.
        if (members.GetSiloStatus(self.SiloAddress) != SiloStatus.Active || !owned.IsOpen || claimed.Length == 0)
        {
            return Task.FromResult<Shard[]>([]);
        }

        // A lost message should cost little time, but a slow host must be heard in the end.
        var patience = TimeSpan.FromSeconds(Math.Min(attempt, MostPatienceSeconds));
        SiloAddress[] others = [.. members.Members.Values.Where(MayHaveBuckets).Select(member => member.SiloAddress).Order()];
        return new OpeningRound(agents, self.SiloAddress, claim, members.Version, patience).CollectAsync(claimed, others);
    }

    private bool MayHaveBuckets(ClusterMember member) => losses.MayHaveBuckets(member) && !member.SiloAddress.Equals(self.SiloAddress);

    private void Open(Shard shard, object claim)
    {
        if (shard.TryOpen(claim, losses.LatestLoss) is { } arrived)
        {
            directory.Learn(shard.Number, self.SiloAddress);
            Wake(arrived);
        }
    }

    /// <summary>Ends the claims that have succeeded, and those that could keep another silo's opening from ending.</summary>
    private void EndClaims(Shard[] shards, object claim)
    {
        foreach (var shard in shards)
        {
            if (shard.State == ShardState.Open || !self.SiloAddress.Equals(homes.Find(shard.Number)))
            {
                shard.End(claim);
            }
        }
    }

    /// <summary>
    /// Leaves shards to a host that still serves or claims them. A silo of 0.4.0 keeps its claims for as long as it
    /// lacks the manifest of some member, so the two would refuse each other.
    /// </summary>
    private async Task YieldAsync(Shard[] shards, object claim)
    {
        foreach (var (host, list) in await Task.WhenAll(survey.Begin()).ConfigureAwait(false))
        {
            foreach (var shard in shards.Where(shard => shard.Claim == claim && list?.Serves(shard.Number) == true))
            {
                directory.Learn(shard.Number, host);
                shard.End(claim);
            }
        }
    }

    /// <summary>Activates the buckets that must store their state or report to other regions. The sweep of the rows repeats a call that fails.</summary>
    private void Wake(IReadOnlyCollection<ShardItem> arrived)
    {
        foreach (var item in arrived.Where(item => item is { Bucket: not null, NeedsGrain: true } && item.EndsAt <= silo.Clock.Now))
        {
            _buckets.Create(BucketGrainKey.Of(item.Owner, item.Key)).LeaveAsync(Guid.Empty, CancellationToken.None).AsTask().Ignore();
        }
    }
}
