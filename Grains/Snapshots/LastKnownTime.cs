using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Core.Time;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Snapshots;

/// <summary>Continues the cluster's time on a starting silo that no other one answers.</summary>
/// <remarks>
/// A time that went back would grant a window again, and refill the buckets when it catches up with another silo.
/// A clean stop leaves the time in its snapshot. A crash leaves only a heartbeat in the membership table, by the clock
/// of the silo's machine. So a silo stores its lead over that clock.
/// </remarks>
internal sealed partial class LastKnownTime(
    SiloContext silo,
    SnapshotStore store,
    ClockWatch watch,
    ClusterLosses losses,
    IMembershipTable table,
    IOptions<ClusterMembershipOptions> membership,
    ILocalSiloDetails self,
    [FromKeyedServices(TimeProviderNames.Membership)] TimeProvider machine,
    ILogger<LastKnownTime> log)
{
    private const long ToleranceTicks = Ticks.PerSecond / 10;

    // The pause between two heartbeats begins when the first one is written.
    private const long WriteTicks = Ticks.PerSecond / 2;

    // By default, a cluster accepts a clock that is 30 s slow, and Orleans writes a heartbeat every 30 s. This covers both.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Notable = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long? _storedLeadTicks;

    // If buckets have a clock of their own, as in tests, a heartbeat says nothing about it.
    private bool UsesHeartbeats => store.IsLasting && !silo.Options.IsAlone && ReferenceEquals(machine, silo.Time);

    /// <summary>Goes on from the last stop or crash, unless another silo has told the time, or the record cannot be read.</summary>
    public async Task ContinueAsync(CancellationToken cancellationToken)
    {
        if (watch.HasClusterTime || silo.Options.IsAlone)
        {
            return;
        }

        if (await store.TryReadRecordAsync(cancellationToken).ConfigureAwait(false) is not { } record)
        {
            return;
        }

        var crashes = await FindCrashesAsync(record, cancellationToken).ConfigureAwait(false);
        var stops = record.Entries.Select(entry => entry.StoredAt);
        var reached = stops.Concat(crashes.Select(crash => crash.Earliest)).ToList();
        WarnIfBehind(reached.DefaultIfEmpty().Max());
        reached = reached.FindAll(IsAhead);
        if (reached.Count > 0)
        {
            JumpTo(reached.Max());
        }

        // A jump could refill buckets, because the crash may have come earlier.
        foreach (var crash in crashes.OrderByDescending(crash => crash.Latest))
        {
            if (IsWithin(crash.Latest, LongestWait))
            {
                await WaitUntilAsync(crash.Latest, cancellationToken).ConfigureAwait(false);
            }

            if (ClusterLosses.IsLost(crash.Row.Status))
            {
                losses.LearnDeath(crash.Row.SiloAddress, new(silo.Clock.Now - crash.Latest));
            }
        }
    }

    /// <summary>Keeps the stored lead up to date. Call it as soon as the silo has the cluster's time.</summary>
    public void Start()
    {
        if (UsesHeartbeats)
        {
            silo.Loops.Run("The note of this machine's clock", FollowLeadAsync);
        }
    }

    private void JumpTo(long instant)
    {
        silo.Clock.Set(instant);
        silo.Clock.Follow(leadTicks: 0);
    }

    private void WarnIfBehind(long instant)
    {
        var behind = TimeSpan.FromTicks(instant - silo.Clock.Now);
        if (behind >= Notable)
        {
            LogBehind(log, Math.Round(behind.TotalSeconds));
        }
    }

    private bool IsAhead(long instant) => IsWithin(instant, silo.Options.MaxClockDifference);

    private bool IsWithin(long instant, TimeSpan time)
    {
        var aheadTicks = instant - silo.Clock.Now;
        return aheadTicks > 0 && aheadTicks <= time.Ticks;
    }

    private async Task<List<Crash>> FindCrashesAsync(SnapshotRecord record, CancellationToken cancellationToken)
    {
        var crashes = new List<Crash>();
        if (!UsesHeartbeats)
        {
            return crashes;
        }

        var rows = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        foreach (var (row, _) in rows.Members)
        {
            if (record.LeadOf(row.SiloAddress) is { } leadTicks)
            {
                var endedBy = LatestEndOf(row, leadTicks);
                crashes.Add(new(row, Earliest: row.IAmAliveTime.Ticks + leadTicks, Latest: endedBy + leadTicks));
            }
            else if (MayHaveCrashed(row, record))
            {
                // Version 0.4.0 stores no lead. Its clock may have been fast, so its heartbeat is no reason to jump.
                crashes.Add(new(row, Earliest: 0, Latest: LatestEndOf(row, leadTicks: 0)));
            }
        }

        return crashes;
    }

    private static bool MayHaveCrashed(MembershipEntry row, SnapshotRecord record)
    {
        if (row.Status == SiloStatus.Joining || record.Ended.Contains(row.SiloAddress.ToParsableString()))
        {
            return false;
        }

        // An application's silo may be silent only because it lacks Throttle.
        return ServerRows.IsServer(row) || ClusterLosses.IsLost(row.Status);
    }

    /// <summary>Returns the instant by which a silo had ended, by the clock of its machine.</summary>
    private long LatestEndOf(MembershipEntry row, long leadTicks)
    {
        var heartbeat = row.IAmAliveTime.Ticks;
        if (ServerRows.IsServer(row))
        {
            return heartbeat + ServerRows.SignInterval.Ticks + WriteTicks;
        }

        // Orleans' interval is too long to wait for at every restart. Only a silo at the same address can join sooner.
        // It has the crashed silo's clock, so the crash lies in its past, unless somebody has set that clock back.
        var nextHeartbeat = heartbeat + membership.Value.IAmAliveTablePublishTimeout.Ticks;
        var now = machine.GetUtcNow().UtcTicks;
        var isSetBack = now < heartbeat && now < heartbeat + leadTicks;
        return isSetBack ? nextHeartbeat : Math.Min(nextHeartbeat, now);
    }

    private Task WaitUntilAsync(long instant, CancellationToken cancellationToken)
    {
        var wait = TimeSpan.FromTicks(Math.Max(0, instant - silo.Clock.Now));
        if (wait >= Notable)
        {
            LogWaiting(log, Math.Round(wait.TotalSeconds));
        }

        // A timer may fire a little early.
        return Task.Delay(wait + new TimeSpan(ToleranceTicks), machine, cancellationToken);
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
        var isStored = _storedLeadTicks is { } stored && Math.Abs(leadTicks - stored) <= ToleranceTicks;
        if (wasInterrupted || isStored)
        {
            return null;
        }

        return leadTicks;
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The clock of this machine is {Seconds} s behind the cluster's last known time; check it, for example with NTP")]
    private static partial void LogBehind(ILogger log, double seconds);

    [LoggerMessage(2, LogLevel.Information, "This silo waits {Seconds} s, until its time is surely past the crash of the last one")]
    private static partial void LogWaiting(ILogger log, double seconds);

    /// <summary>A silent silo, and the bounds of its end by the cluster's time, in ticks.</summary>
    private sealed record Crash(MembershipEntry Row, long Earliest, long Latest);
}
