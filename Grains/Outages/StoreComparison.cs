using Throttle.Client;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Outages;

/// <summary>Finds out whether the store works for this silo, and whether it does for others. Safe for concurrent use.</summary>
internal sealed class StoreComparison(
    SiloContext silo, IStorageProbe probe, SiloAgents agents, ShardHomes homes, ILocalSiloDetails self, MemberWatch? heartbeat = null)
{
    private const int MostAsked = 3;

    /// <summary>Whether the store answers a read. A silo with a heartbeat also writes one, which a read-only replica refuses.</summary>
    public async Task<bool> WorksAsync()
    {
        var reading = probe.CheckAsync(CancellationToken.None);
        var writing = heartbeat?.TryGiveSignAsync() ?? Task.FromResult(true);
        return await reading.ConfigureAwait(false) is null && await writing.ConfigureAwait(false);
    }

    /// <summary>Whether the store works for this silo within a time.</summary>
    public async Task<bool> WorksAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        var checking = WorksAsync();
        await ((Task)checking).WaitAsync(Timeouts.OfStep(patience, silo.RealTime), silo.RealTime, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return checking.IsCompletedSuccessfully && await checking.ConfigureAwait(false);
    }

    /// <summary>Whether the store works for a host that could take over from this one.</summary>
    public async Task<bool> WorksElsewhereAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        var hosts = homes.Successors.Where(host => !host.Equals(self.SiloAddress)).Take(MostAsked);
        var calls = hosts.Select(host => agents.AskAsync(host, agent => agent.CheckStoreAsync(), patience, cancellationToken));
        return (await Task.WhenAll(calls).ConfigureAwait(false)).Contains(true);
    }
}
