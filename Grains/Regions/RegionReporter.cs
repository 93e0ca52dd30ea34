using System.Security.Cryptography;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Regions;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Regions;

/// <summary>
/// Counts the permits that the buckets of one silo have granted under rules that regions share. Decisions are counted in memory, and
/// changes are reported to the cluster's <see cref="IRegionGrain"/> soon after. Reports are cumulative and in order, so the next report
/// makes up for a lost one. The reporter does nothing if the cluster is no region. Safe for concurrent use.
/// </summary>
internal sealed partial class RegionReporter(
    IServiceProvider services,
    ClusterRules rules,
    MonotonicClock clock,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider realTime,
    ILocalSiloDetails self,
    ILogger<RegionReporter> log)
    : IDisposable
{
    // All times here are real times, because they are about machines, not about rules.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(5));

    private readonly OwnCounts _counts = new();
    private readonly SemaphoreSlim _reporting = new(1);
    private readonly BackgroundLoops _loops = new(realTime, log);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly long _incarnation = 1 + RandomNumberGenerator.GetInt32(int.MaxValue);
    private bool _isStarted;
    private EarlySweep? _early;
    private long _through;
    private long _sent;

    // An earlier activation of the grain may have sent counts that began up to this number to the peers.
    private long _olderThrough;
    private bool _hasFailed;

    private bool HasShared => rules.Current.Rules.Any(rule => rule.AcrossRegions);

    public void Dispose()
    {
        _loops.Dispose();
        _reporting.Dispose();
    }

    /// <summary>Counts permits that a bucket granted or took back. Never blocks.</summary>
    public void Count(string rule, string key, long consumed, long returned, long newAt)
    {
        _counts.Add(rule, key, consumed, returned, newAt);
        _early ??= new(() => _counts.Count, Sweep);
        _early.OnChange();
    }

    /// <summary>Records that a charge has changed the instant at which a bucket will be full again.</summary>
    public void Note(string rule, string key, long newAt) => _counts.Note(rule, key, newAt);

    /// <summary>Returns a bucket's count, which moves to another silo together with the bucket.</summary>
    public (long Id, long Consumed, long Returned)? Find(string rule, string key) => _counts.Find(rule, key);

    /// <summary>Continues the count of a bucket that has arrived from another silo.</summary>
    public void Adopt(string rule, string key, (long Id, long Consumed, long Returned) begun, long newAt) => _counts.Adopt(rule, key, begun, newAt);

    /// <summary>Drops the counts of some buckets, and completes when no report with them is on its way.</summary>
    public async Task EraseAsync(Func<string, string, bool> isErased)
    {
        await _reporting.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        _counts.Erase(isErased);
        _reporting.Release();
    }

    /// <summary>Reports all changes to the region's grain. Never throws.</summary>
    /// <param name="isEvenIfNothing">Whether to send a report without changes, too, which activates the grain.</param>
    /// <param name="cancellationToken">Cancels the report.</param>
    /// <returns>Whether the grain received everything.</returns>
    public async Task<bool> ReportAsync(bool isEvenIfNothing, CancellationToken cancellationToken)
    {
        try
        {
            await _reporting.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }

        try
        {
            await SendAllAsync(isEvenIfNothing, cancellationToken).ConfigureAwait(false);
            _hasFailed = false;
            return true;
        }
        catch (Exception e)
        {
            if (!_hasFailed && !cancellationToken.IsCancellationRequested)
            {
                LogFailed(log, e.GetBaseException().Message);
            }

            _hasFailed = true;
            return false;
        }
        finally
        {
            _reporting.Release();
        }
    }

    public void Start()
    {
        if (services.GetService<IPeerExchange>() is not null)
        {
            _counts.Changed = () => _changes.Writer.TryWrite(true);
            _isStarted = true;
            _loops.Repeat("The sweep of counts for other regions", () => SweepInterval, Sweep);
            _loops.Run("The report for other regions", () => Task.Run(RunAsync, _loops.Stopping));
        }
    }

    /// <summary>
    /// Sends a last report. Permits granted after this are counted in their buckets, which take the counts to another silo.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _loops.StopAsync().ConfigureAwait(false);
        if (_isStarted)
        {
            await ReportAsync(isEvenIfNothing: false, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task RunAsync()
    {
        while (!_loops.Stopping.IsCancellationRequested)
        {
            await PauseAsync(await ReportAsync(isEvenIfNothing: HasShared, _loops.Stopping).ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    private async Task PauseAsync(bool hasReported)
    {
        if (hasReported)
        {
            using var checking = new CancellationTokenSource(CheckInterval, realTime);
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(_loops.Stopping, checking.Token);
            Task changed = _changes.Reader.WaitToReadAsync(waiting.Token).AsTask();
            await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.Delay(hasReported ? Interval : Interval * 10, realTime, _loops.Stopping).ConfigureAwait(false);
    }

    private async Task SendAllAsync(bool isEvenIfNothing, CancellationToken cancellationToken)
    {
        _changes.Reader.TryRead(out _);
        var grain = services.GetRequiredService<IGrainFactory>().GetGrain<IRegionGrain>(IRegionGrain.Key);
        while (ReadPage() is var page && (page.Entries.Count > 0 || isEvenIfNothing))
        {
            isEvenIfNothing = false;
            _sent = Math.Max(_sent, page.Through);
            var heard = await grain.ReportAsync(CountPageWire.From(page), cancellationToken)
                .AsTask()
                .WaitAsync(Patience, realTime, cancellationToken)
                .ConfigureAwait(false);
            if (heard < page.After)
            {
                // This is a new activation of the grain, which has heard nothing yet.
                (_olderThrough, isEvenIfNothing) = (_sent, true);
            }

            Volatile.Write(ref _through, Math.Min(heard, page.Through));
            if (heard >= page.Through && page.IsLast)
            {
                // Leave counts that arrived meanwhile to the next report. Under load this loop would otherwise never end.
                return;
            }
        }
    }

    private RegionPage ReadPage()
    {
        var set = rules.Current;
        var now = clock.Now;
        var page = RegionPages.Read(
            _counts,
            (self.SiloAddress.ToParsableString(), _incarnation),
            _through,
            (RegionLimits.MaxEntries, int.MaxValue),
            entry => SharedRules.RateOf(set, entry.Rule) is { } rate
                ? SharedRules.PermitsIn(rate, _counts.NewAtOf(entry.Rule, entry.Key) - now)
                : 0);
        return page with { Entries = [.. page.Entries.Select(entry => entry.Start > _olderThrough ? entry : entry with { Start = 0 })] };
    }

    private void Sweep()
    {
        var (set, now, through) = (rules.Current, clock.Now, Volatile.Read(ref _through));
        _counts.Sweep(count => (count.Version <= through && count.NewAt <= now) || SharedRules.RateOf(set, count.Rule) is null);
    }

    [LoggerMessage(1, LogLevel.Warning, "Permits granted on this silo could not be reported for other regions: {Reason}. The silo keeps the counts and retries")]
    private static partial void LogFailed(ILogger log, string reason);
}
