using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Membership;

/// <summary>
/// Keeps a silo's <see cref="ClusterLosses"/> up to date. Before the silo takes calls, it asks the other silos for known losses. Then it follows the
/// membership.
/// </summary>
internal sealed class LossWatch(
    ClusterLosses losses,
    OwnedBuckets owned,
    SiloAgents agents,
    FirstHost first,
    ClockWatch clock,
    IClusterMembershipService membership,
    IMembershipTable table,
    ILocalSiloDetails self,
    IOptions<ClusterMembershipOptions> options,
    [FromKeyedServices(TimeProviderNames.Membership)] TimeProvider membershipTime,
    ILogger<LossWatch> log) : IDisposable
{
    private readonly BackgroundLoops _loops = new(membershipTime, log);

    public Task StopAsync() => _loops.StopAsync();

    public void Dispose() => _loops.Dispose();

    public async Task JoinAsync(CancellationToken cancellationToken)
    {
        foreach (var silo in await first.FindPredecessorsAsync(cancellationToken).ConfigureAwait(false))
        {
            losses.HearGoodbye(silo);
        }

        // Note the silos that are dead already, so that a death during the questions to the others is not missed.
        losses.Observe(membership.CurrentSnapshot);
        _loops.Run("The watch for lost silos", FollowAsync);

        var asked = Others();
        var reports = await agents.AskAsync<LossReport>(
            agents.FindHosts(), async agent => await agent.GetLossesAsync().ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        var rows = await table.ReadAllAsync(_loops.Stopping).ConfigureAwait(false);

        // Silent silos make the questions take seconds. A silo that has become active meanwhile has the cluster's time.
        await losses.CatchUpAsync(new(rows.Version.Version)).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (Array.Exists(reports, report => report is not null) || Others().Except(asked).Any())
        {
            await clock.EnsureClusterTimeAsync(cancellationToken).ConfigureAwait(false);
        }

        // The table has the deaths that a silent silo knows of. If it is dead itself, no shard opens before the cluster has found that.
        foreach (var report in reports.OfType<LossReport>())
        {
            losses.Learn(report);
        }

        LearnFrom(rows);
    }

    /// <summary>
    /// Reads losses from the membership table, because there may be no silo left to ask. Each lost silo died at the latest one interval after its
    /// last sign of life, or at the last vote against it.
    /// </summary>
    private void LearnFrom(MembershipTableData rows)
    {
        var now = membershipTime.GetUtcNow().UtcDateTime;
        foreach (var (row, _) in rows.Members)
        {
            if (ClusterLosses.IsLost(row.Status) && !row.SiloAddress.Equals(self.SiloAddress) && !losses.SaidGoodbye(row.SiloAddress))
            {
                losses.LearnDeath(row.SiloAddress, now - LatestDeath(row));
            }
        }
    }

    private DateTime LatestDeath(MembershipEntry row)
    {
        var sign = row.IAmAliveTime > row.StartTime ? row.IAmAliveTime : row.StartTime;
        var vote = row.SuspectTimes is { Count: > 0 } votes ? votes.Max(vote => vote.Item2) : DateTime.MinValue;
        var latest = sign + options.Value.IAmAliveTablePublishTimeout;
        return vote > latest ? vote : latest;
    }

    private async Task FollowAsync()
    {
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(_loops.Stopping).ConfigureAwait(false))
        {
            losses.Observe(snapshot);
            if (ClusterLosses.IsLost(snapshot.GetSiloStatus(self.SiloAddress)))
            {
                owned.Close();
            }
        }
    }

    private SiloAddress[] Others() => [.. agents.ActiveSilos.Where(silo => !silo.Equals(self.SiloAddress))];
}
