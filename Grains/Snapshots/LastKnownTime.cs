using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;

namespace Throttle.Grains.Snapshots;

/// <summary>Finds out how far the cluster's time had come, for a starting silo that no other one answers.</summary>
/// <remarks>
/// A clean stop leaves the time in its snapshot. A crash leaves only a heartbeat in the membership table, by the clock
/// of the silo's machine. So a silo stores its lead over that clock. If the clocks agree, nothing is written.
/// </remarks>
internal sealed class LastKnownTime(
    SiloContext silo,
    SnapshotStore store,
    IMembershipTable table,
    ILocalSiloDetails self,
    [FromKeyedServices(TimeProviderNames.Membership)] TimeProvider machine)
{
    private const long ToleranceTicks = Ticks.PerSecond / 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _storedLeadTicks;

    // If buckets have a clock of their own, as in tests, a heartbeat says nothing about it.
    private bool UsesHeartbeats => store.IsLasting && !silo.Options.IsAlone && ReferenceEquals(machine, silo.Time);

    /// <summary>Returns instants that the cluster has reached, in ticks; none if the store fails.</summary>
    public async Task<List<long>> FindAsync(CancellationToken cancellationToken)
    {
        if (await store.TryReadRecordAsync(cancellationToken).ConfigureAwait(false) is not { } record)
        {
            return [];
        }

        var instants = record.Entries.Select(entry => entry.StoredAt).ToList();
        if (!UsesHeartbeats)
        {
            return instants;
        }

        var rows = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        foreach (var (row, _) in rows.Members)
        {
            // A joining silo has not stored its lead yet, and the record forgets that of an ended one.
            var address = row.SiloAddress.ToParsableString();
            if (row.Status != SiloStatus.Joining && !record.Ended.Contains(address))
            {
                instants.Add(row.IAmAliveTime.Ticks + record.LeadOf(address));
            }
        }

        return instants;
    }

    /// <summary>Keeps the stored lead up to date. Call it as soon as the silo has the cluster's time.</summary>
    public void Start()
    {
        if (UsesHeartbeats)
        {
            silo.Loops.Run("The note of this machine's clock", FollowLeadAsync);
        }
    }

    private async Task FollowLeadAsync()
    {
        while (true)
        {
            if (FindNewLead() is { } leadTicks)
            {
                await store.ChangeAsync(record => record.WithLead(self.SiloAddress, leadTicks), silo.Draining).ConfigureAwait(false);
                _storedLeadTicks = leadTicks;
            }

            await Task.Delay(Interval, silo.RealTime, silo.Draining).ConfigureAwait(false);
        }
    }

    private long? FindNewLead()
    {
        var before = silo.Clock.Now;
        var leadTicks = before - machine.GetUtcNow().UtcTicks;
        var wasInterrupted = silo.Clock.Now - before > ToleranceTicks / 2;
        if (wasInterrupted || Math.Abs(leadTicks - _storedLeadTicks) <= ToleranceTicks)
        {
            return null;
        }

        return leadTicks;
    }
}
