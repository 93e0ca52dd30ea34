using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>
/// Reads the whole store by a <see cref="SweepSchedule"/>, to delete expired records and to find unreadable ones. Of the hosts that
/// can, the first in the order of addresses does this. Two sweeps at once do no harm.
/// </summary>
internal sealed partial class RecordSweep(
    IRecords records, RecordCodec codec, UnreadableRecords unreadable, SiloContext context, SiloAgents agents, HostMembership hosts, ILocalSiloDetails self,
    ThrottleInstruments instruments, ILogger<RecordSweep> log) : IDisposable
{
    // A page that frees nothing is followed by a pause of this many times its duration. Deletions shorten the pause, to keep up with new keys.
    private const int RestFactor = 19;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SweepPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RecheckPause = TimeSpan.FromSeconds(10);

    private readonly SweepSchedule _schedule = new();
    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private long _expired;

    // A sweep that has failed continues here, so that an unsteady store is still read to its end.
    private string? _cursor;

    // Whether a sweep has removed every time to live, and whether the present one will have. A plain provider sets them again.
    private bool _areAllKept;
    private bool _keepsAll;

    private RecordExpiry Expiry => field ??= new(records, codec, context.Rules.Overrides, unreadable.Report, _schedule);

    private long ClusterWrites => context.Storage.BucketWrites * agents.ActiveSilos.Length;

    private bool IsOurs => self.SiloAddress.Equals(Array.Find(agents.ActiveSilos, CanSweep));

    /// <summary>A silo with Orleans' plain provider needs the tag of a leftover for its next write.</summary>
    private bool MayDeleteLeftovers => Array.TrueForAll(agents.ActiveSilos, CanSweep);

    public void Dispose() => _loops.Dispose();

    private bool CanSweep(SiloAddress silo) =>
        silo.Equals(self.SiloAddress) || hosts.ActiveHosts.Any(host => host.Silo.Equals(silo) && SweepingHost.Is(host.Properties));

    public void Start()
    {
        instruments.Meter.CreateObservableCounter("throttle.records.expired", () => Volatile.Read(ref _expired), "{record}", "Stored records that the sweep has deleted.");
        var clock = new SweepClock(
            records, codec, context.Clock.Now, mark => LogDoubt(log, Ticks.ToInstant(context.Clock.Now), Ticks.ToInstant(mark.Trusted)))
        {
            HasJoinedUnmarked = hosts.ActiveHosts.Any(host => !SweepingHost.Is(host.Properties)),
        };
        Repeat("The sweep of the store", SweepPause, () => SweepIfDueAsync(clock));
        Repeat("The check of unreadable records", RecheckPause, unreadable.RecheckAsync);
    }

    public Task StopAsync() => _loops.StopAsync();

    private void Repeat(string job, TimeSpan pause, Func<Task> run)
    {
        var nextPause = FirstPause;
        _loops.Repeat(job, () => nextPause, async () =>
        {
            nextPause = pause;
            try
            {
                await run().WaitAsync(_loops.Stopping).ConfigureAwait(false);
            }
            catch (Exception e) when (!_loops.Stopping.IsCancellationRequested)
            {
                // An outage of the store is reported elsewhere.
                LogFailed(log, e is IOException ? LogLevel.Debug : LogLevel.Warning, e);
                _cursor = e is IOException and not ScanInterruptedException ? _cursor : null;
            }
        });
    }

    private async Task SweepIfDueAsync(SweepClock clock)
    {
        if (!IsOurs || !context.Rules.Ready.IsCompleted)
        {
            return;
        }

        _areAllKept &= MayDeleteLeftovers;
        if (_areAllKept && !_schedule.IsDue(context.Clock.Now, ClusterWrites, context.Rules.Current.Version))
        {
            // A mark that stood still would look like a wrong clock after the next start.
            await (clock.HasMark ? clock.AdvanceAsync(context.Clock.Now, _loops.Stopping) : Task.CompletedTask).ConfigureAwait(false);
            await records.ScrubAsync().ConfigureAwait(false);
            return;
        }

        if (_cursor is null)
        {
            _schedule.Begin(context.Clock.Now, ClusterWrites, context.Rules.Current.Version);
            _keepsAll = MayDeleteLeftovers;
        }

        await SweepAsync(clock).ConfigureAwait(false);
    }

    private async Task SweepAsync(SweepClock clock)
    {
        for (var (trusted, markedAt) = (0L, (long?)null); IsOurs;)
        {
            if (markedAt is null || context.RealTime.GetElapsedTime(markedAt.Value) > SweepPause)
            {
                trusted = await clock.AdvanceAsync(context.Clock.Now, _loops.Stopping).ConfigureAwait(false);
                markedAt = context.RealTime.GetTimestamp();
            }

            var began = context.RealTime.GetTimestamp();
            var page = await records.ScanAsync(null, _cursor, RecordScans.PageSize).ConfigureAwait(false);
            await records.KeepAsync(_areAllKept ? [] : page.Records).ConfigureAwait(false);
            var deleted = await Expiry.SweepAsync(page.Records, context.Rules.Current, trusted).ConfigureAwait(false);
            deleted += await records.DeleteAllAsync(MayDeleteLeftovers ? page.Leftovers : []).ConfigureAwait(false);
            Interlocked.Add(ref _expired, deleted);
            await WakeForDeadLettersAsync(page.Records, trusted).ConfigureAwait(false);
            if ((_cursor = page.Next) is null)
            {
                _schedule.Complete();
                _areAllKept = _keepsAll;
                await records.ScrubAsync().ConfigureAwait(false);
                return;
            }

            var rest = context.RealTime.GetElapsedTime(began) * (deleted * 10 > page.Records.Count ? 1 : RestFactor);
            await Task.Delay(rest < LongestRest ? rest : LongestRest, context.RealTime, _loops.Stopping).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Wakes the queues with dead letters whose retention time is over, or that version 0.2.0 has stored without an entry in the index.
    /// The next sweep repeats a failed call.
    /// </summary>
    private async Task WakeForDeadLettersAsync(IReadOnlyList<RawRecord> page, long now)
    {
        var rules = context.Rules.Current;
        foreach (var raw in page.Where(raw => raw.Name.State == RecordNames.Work))
        {
            if (codec.Read(raw) is not WorkRecord work
                || WakePass.FindDraining(rules, BucketGrainKey.Parse(raw.Name.Key).RuleId) is not { } rule)
            {
                continue;
            }

            var retention = (rule.Deliver ?? Delivery.Default).Retention;
            if (work.HasUnlistedDeadLetters() || work.HasDeadLettersToDrop(now - retention.Ticks))
            {
                await ((Task)QueueCall.WakeAsync(context, raw.Name.Key, _loops.Stopping)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "The clock shows {Now:u}, but the store was last used at {Then:u}. Check the clock. No record expires by the difference until servers have run with it for 6 hours")]
    private static partial void LogDoubt(ILogger log, DateTimeOffset now, DateTimeOffset then);

    [LoggerMessage(EventId = 1, Message = "The sweep of the store was interrupted, and continues later")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception reason);
}
