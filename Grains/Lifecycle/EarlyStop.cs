using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Lifecycle;

/// <summary>Keeps an application's requests and services from using up the time of its silo's stop.</summary>
/// <remarks>
/// The host stops them before the silo, and one open response can use up the whole <see cref="HostOptions.ShutdownTimeout"/>.
/// So they are cancelled a few seconds before it ends. The silo still limits them then, and takes their leases back.
/// </remarks>
internal sealed partial class EarlyStop(IServiceProvider services, StopGuard guard, SiloLife life, ILogger<EarlyStop> log)
    : IHostedService
{
    // In an ordinary stop, the silo's turn comes sooner.
    private static readonly TimeSpan BeforeHandover = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ForSilo = TimeSpan.FromSeconds(5);

    // Kestrel waits up to a second for the handlers that it has aborted.
    private static readonly TimeSpan ForAborts = TimeSpan.FromSeconds(1.5);

    // After the time-out, the host cancels background services without waiting for them.
    private static readonly TimeSpan ForLastCalls = TimeSpan.FromSeconds(0.5);

    private readonly Lock _gate = new();

    // It has no timer, so it needs no disposal.
    private readonly CancellationTokenSource _timeOfOthers = new();
    private readonly TaskCompletionSource _othersStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _stopping = Task.CompletedTask;
    private volatile bool _isHostStopping;
    private bool _isWatching;

    /// <summary>Returns the part of the host's time-out that the silo leaves to the others: at least half of it.</summary>
    public static TimeSpan ShareOfOthers(TimeSpan timeout, TimeSpan forBuckets, int processors)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return timeout;
        }

        // The estimate is meant for time-outs. Its margin would abort requests that could have finished.
        var needed = ForSilo + (forBuckets / HandoverTime.Margin);
        if (processors == 1)
        {
            // .NET rounds a container's CPU limit up, so this may be a small part of a processor.
            needed *= 2;
        }

        var rest = timeout - needed;
        return TimeSpan.FromTicks(Math.Max(rest.Ticks, timeout.Ticks / 2));
    }

    /// <summary>Starts to count the time of the host's stop. Only the first call has an effect.</summary>
    public void BeginWatch()
    {
        if (!Interlocked.Exchange(ref _isWatching, true))
        {
            WatchAsync(life.Draining).Ignore();
        }
    }

    /// <summary>Stops the host, and ends its time-out early if the silo's turn does not come in time.</summary>
    public async Task StopHostAsync(IHost host, CancellationToken cancellationToken)
    {
        _isHostStopping = true;
        BeginWatch();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _timeOfOthers.Token);
        await host.StopAsync(timeout.Token).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Lets an early stop finish. Orleans' own service comes next, and would throw once the host's time is over.</summary>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _othersStopped.TrySetResult();
            return _stopping;
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        // A server ends its own requests in time.
        if (!guard.IsSiloActive || services.GetService<IServerSteps>() is not null)
        {
            return;
        }

        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        HandOverAsync(cancellationToken).Ignore();
        var share = await WaitForOthersAsync(timeout, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            // Once Orleans has the host's token, its cancellation would turn the stop into a crash.
            if (guard.IsSiloActive && !_othersStopped.Task.IsCompleted)
            {
                LogHeldUp(log, Math.Round(share.TotalSeconds, 1));
                _stopping = StopOthersAndSiloAsync();
            }
        }
    }

    /// <returns>The time that the others have had.</returns>
    private async Task<TimeSpan> WaitForOthersAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var first = ShareOfOthers(timeout, guard.TimeForBuckets, Environment.ProcessorCount);
        await Task.Delay(first, guard.Time, cancellationToken).ConfigureAwait(false);

        // Buckets that were handed over meanwhile need no more time.
        var share = ShareOfOthers(timeout, guard.TimeForBuckets, Environment.ProcessorCount);
        if (share <= first)
        {
            return first;
        }

        await Task.Delay(share - first, guard.Time, cancellationToken).ConfigureAwait(false);
        return share;
    }

    private async Task StopOthersAndSiloAsync()
    {
        _timeOfOthers.CancelAsync().Ignore();
        if (_isHostStopping)
        {
            var longest = Timeouts.OfStep(ForAborts, guard.Time);
            await _othersStopped.Task.WaitAsync(longest, guard.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.Delay(ForLastCalls, guard.Time, CancellationToken.None).ConfigureAwait(false);
        await guard.StopSiloAsync().ConfigureAwait(false);
    }

    /// <summary>The requests that still run reach the buckets on their new silos.</summary>
    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(BeforeHandover, guard.Time, cancellationToken).ConfigureAwait(false);
        if (guard.IsSiloActive)
        {
            await services.GetRequiredService<Rebalancer>().HandOverAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "A request or a hosted service has held up the stop for {Seconds} s, and is cancelled so that the silo can keep its counts. "
            + "End long responses at ApplicationStopping, or raise HostOptions.ShutdownTimeout")]
    private static partial void LogHeldUp(ILogger log, double seconds);
}
