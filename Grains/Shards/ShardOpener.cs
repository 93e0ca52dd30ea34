using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Opens a shard on this silo: asks every other host for its consent, and then takes its buckets. Safe for concurrent use.</summary>
/// <remarks>
/// Two silos that open a shard at once ask each other, and at least one refuses. So even a grain directory that activates a shard's grain twice gives
/// no key a second owner.
/// </remarks>
internal sealed class ShardOpener(
    SiloContext silo, SiloAgents agents, HostMembership hosts, ClusterLosses losses, SiloMemory memory,
    ShardDirectory directory, ILocalSiloDetails self)
{
    private const int MostPatienceSeconds = 5;

    private readonly TokenBucketReferences _buckets = new(silo.Grains);

    /// <summary>Repeats the opening until it succeeds, or the grain ends. A silent host holds it up until the cluster declares that host dead.</summary>
    public async Task OpenAsync(Shard shard, IGrainContext grain)
    {
        await memory.Restored.ConfigureAwait(false);
        for (var failed = 1; shard.Grain == grain; failed++)
        {
            // A lost message should cost little time, but a slow host must be heard in the end.
            var patience = TimeSpan.FromSeconds(Math.Min(failed, MostPatienceSeconds));
            var isCollected = await TryCollectAsync(shard, grain, patience).ConfigureAwait(false);
            if (isCollected && shard.TryOpen(grain, losses.LatestLoss) is { } arrived)
            {
                directory.Learn(shard.Number, self.SiloAddress);
                Wake(arrived);
                return;
            }

            await directory.PauseAsync(failed, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryCollectAsync(Shard shard, IGrainContext grain, TimeSpan patience)
    {
        var members = hosts.CurrentSnapshot;
        SiloAddress[] others = [.. members.Members.Values.Where(MayHaveBuckets).Select(member => member.SiloAddress).Order()];

        // While this silo is not active, another one may have stored the shard and ended.
        if (members.GetSiloStatus(self.SiloAddress) != SiloStatus.Active || shard.Consent(grain) is null)
        {
            return false;
        }

        var holds = await Task.WhenAll(others.Select(host => agents.AskAsync(
            host, agent => agent.ConsentAsync(shard.Number, self.SiloAddress, members.Version), patience, CancellationToken.None))).ConfigureAwait(false);
        if (holds.Contains(null))
        {
            return false;
        }

        var holders = others.Where((_, i) => holds[i] == true);
        var taken = await Task.WhenAll(holders.Select(host => TryTakeAsync(shard, grain, host, patience))).ConfigureAwait(false);
        return !taken.Contains(false);
    }

    private bool MayHaveBuckets(ClusterMember member) => losses.MayHaveBuckets(member) && !member.SiloAddress.Equals(self.SiloAddress);

    private async Task<bool> TryTakeAsync(Shard shard, IGrainContext grain, SiloAddress host, TimeSpan patience)
    {
        for (var received = ShardPage.None; ;)
        {
            var page = await agents.AskAsync(host, agent => agent.TakePageAsync(shard.Number, self.SiloAddress, received), patience, CancellationToken.None)
                .ConfigureAwait(false);
            if (page is null || !shard.TryReceive(grain, page))
            {
                return false;
            }

            if (page.Id == 0)
            {
                return true;
            }

            received = page.Id;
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
