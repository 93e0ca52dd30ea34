using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Client.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Usage;

/// <summary>
/// Reports the decisions of this process to the cluster's <see cref="IUsageGrain"/>, every few seconds if there were any, and when the host
/// stops. The next report makes up for a failed one.
/// </summary>
internal sealed partial class UsageReporter : IHostedService, IDisposable
{
    private const int MaxRows = 1_000;

    // A node counts as ended when it has not reported for five minutes.
    private const int QuietTurns = 12;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(2));

    private readonly IServiceProvider _services;
    private readonly MonotonicClock _clock;
    private readonly TimeProvider _realTime;
    private readonly ILogger _log;
    private readonly SemaphoreSlim _reporting = new(1);
    private readonly string _node;
    private BackgroundLoops? _loops;
    private UsageMeter? _meter;
    private UsageSender? _sender;
    private Guid _epoch;
    private int _turns;
    private bool _hasFailed;

    public UsageReporter(
        IServiceProvider services,
        [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider time,
        [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider realTime,
        ILogger<UsageReporter> log)
    {
        (_services, _clock, _realTime, _log) = (services, new(time), realTime, log);

        // A client has no name of its own. The random number distinguishes its runs.
        _node = services.GetService<ILocalSiloDetails>()?.SiloAddress.ToParsableString()
            ?? FormattableString.Invariant($"{Environment.MachineName}/{Environment.ProcessId}-{Convert.ToHexString(RandomNumberGenerator.GetBytes(4))}");
    }

    /// <summary>Starts to report the counts of a meter. A process has one meter, so further calls have no effect.</summary>
    public void Report(UsageMeter meter)
    {
        if (Interlocked.CompareExchange(ref _meter, meter, null) is not null)
        {
            return;
        }

        _sender = new(meter, _node, _clock.Now);

        // Real time, because a virtual clock may stand still while decisions are made.
        _loops = new(_realTime, _log);
        _loops.Repeat("The report of usage", () => Interval, ReportInTurnAsync);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sends the last report, after the last request and before the host leaves the cluster.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_loops is not null)
        {
            await _loops.CancelAsync().ConfigureAwait(false);

            // An open stream may have used up the host's time. The silo still takes the report then.
            Task reporting = ReportAsync(isEvenIfNothing: false, CancellationToken.None);
            await reporting.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Sends the last report of a silo, whose host may have stopped this service before.</summary>
    public Task EndAsync(CancellationToken cancellationToken) => _loops is { Stopping.IsCancellationRequested: true }
        ? FlushAsync(cancellationToken)
        : StopAsync(cancellationToken);

    /// <summary>Reports the decisions of a stop. After a failed report it does nothing, so that an outage delays the stop once.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (!_hasFailed)
        {
            Task reporting = ReportAsync(isEvenIfNothing: false, CancellationToken.None);
            await reporting.WaitAsync(Patience, _realTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Reports what has changed. It never throws.</summary>
    /// <param name="isEvenIfNothing">Whether to report even without changes, to show that the node is alive.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Whether everything was accepted.</returns>
    public async Task<bool> ReportAsync(bool isEvenIfNothing, CancellationToken cancellationToken)
    {
        if (_sender is not { } sender)
        {
            return true;
        }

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
            await SendAllAsync(sender, isEvenIfNothing, cancellationToken).ConfigureAwait(false);
            _hasFailed = false;
            return true;
        }
        catch (Exception e)
        {
            if (!_hasFailed)
            {
                LogFailed(_log, e.GetBaseException().Message.TrimEnd('.'));
            }

            _hasFailed = true;
            return false;
        }
        finally
        {
            _reporting.Release();
        }
    }

    public void Dispose() => _loops?.Dispose();

    private Task ReportInTurnAsync() => _reporting.CurrentCount == 0
        ? Task.CompletedTask
        : ReportAsync(isEvenIfNothing: Interlocked.Increment(ref _turns) % QuietTurns == 0, CancellationToken.None);

    private async Task SendAllAsync(UsageSender sender, bool isEvenIfNothing, CancellationToken cancellationToken)
    {
        // Not constructor parameters: a host creates this object before its client knows the grains. Before the rules are known there are
        // no decisions, and a joining node has nothing to report.
        if (_services.GetRequiredService<ClusterRules>() is not { Ready.IsCompleted: true } rules)
        {
            return;
        }

        _meter!.Follow(rules.Current);
        var grain = _services.GetRequiredService<IGrainFactory>().GetThrottleGrain<IUsageGrain>(IUsageGrain.Key);

        // Changes during the loop are left for the next report. Under load, the loop would never end.
        var isLast = false;
        while (!isLast && sender.Next(MaxRows, _clock.Now) is var rows && (rows.Count > 0 || isEvenIfNothing))
        {
            (isEvenIfNothing, isLast) = (false, rows.Count < MaxRows);
            var reply = await grain.ReportAsync(
                    sender.Source.Node,
                    sender.Source.Incarnation,
                    [.. rows.Select(row => new RuleUsageWire(row.Rule, "", UsageCountsWire.From(row.Counts)))],
                    cancellationToken)
                .AsTask()
                .WaitAsync(Patience, _realTime, cancellationToken)
                .ConfigureAwait(false);
            if (reply.BeginAfter is { } after)
            {
                sender.BeginAfter(after, _clock.Now);
                isLast = false;
                continue;
            }

            if (reply.Epoch != _epoch)
            {
                _epoch = reply.Epoch;
                sender.SendAll();
                isLast = false;
            }

            sender.Heard(rows);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "What was decided here cannot be reported: {Reason}. It is kept, and reported when it can be")]
    private static partial void LogFailed(ILogger log, string reason);
}
