using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains.Buckets;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Lifecycle;

/// <summary>Keeps an application's requests and services from using up the time of its silo's stop.</summary>
/// <remarks>
/// The host stops them before the silo, and one open response can use up the whole <see cref="HostOptions.ShutdownTimeout"/>.
/// So they are cancelled a few seconds before it ends. The silo still limits them then, and takes their leases back.
/// </remarks>
internal sealed partial class EarlyStop(
    IServiceProvider services, StopGuard guard, SiloLife life, ProcessorSpeed processor, ILogger<EarlyStop> log) : IHostedService
{
    // In an ordinary stop, the silo's turn comes sooner.
    private static readonly TimeSpan BeforeHandover = TimeSpan.FromSeconds(1);

    // A stop waits for aborted requests and for the store. Only its work takes longer on a slow processor.
    private static readonly TimeSpan WaitsOfSilo = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan WorkOfSilo = TimeSpan.FromSeconds(1);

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

    /// <summary>Returns the part of the host's time-out that the silo leaves to the others.</summary>
    /// <remarks>They get at least half of it at full speed, and at least a sixth on a slow processor.</remarks>
    /// <param name="timeout">The host's time-out.</param>
    /// <param name="forBuckets">See <see cref="HandoverTime"/>.</param>
    /// <param name="speed">See <see cref="ProcessorSpeed"/>.</param>
    public static TimeSpan ShareOfOthers(TimeSpan timeout, TimeSpan forBuckets, double speed)
    {
        var half = timeout / 2;
        var waits = Shorter(WaitsOfSilo, half);

        // The estimate is meant for time-outs. Its margin would abort requests that could have finished.
        var work = Shorter(WorkOfSilo + (forBuckets / HandoverTime.Margin), half - waits);
        var needed = waits + (work / speed);
        return timeout - Shorter(needed, timeout - LeastShareOf(timeout));
    }

    /// <summary>Starts to count the time of the host's stop. Only the first call has an effect.</summary>
    /// <param name="ofHost">The services of the silo's own host, or of the application that has it as a private silo.</param>
    public void BeginWatch(IServiceProvider ofHost)
    {
        if (!Interlocked.Exchange(ref _isWatching, true))
        {
            WatchAsync(ofHost, life.Draining).Ignore();
        }
    }

    /// <summary>Stops the host, and ends its time-out early if the silo's turn does not come in time.</summary>
    public async Task StopHostAsync(IHost host, CancellationToken cancellationToken)
    {
        _isHostStopping = true;
        BeginWatch(host.Services);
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

    private static TimeSpan LeastShareOf(TimeSpan timeout) => timeout / 6;

    private static TimeSpan Shorter(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private async Task WatchAsync(IServiceProvider ofHost, CancellationToken cancellationToken)
    {
        // A server ends its own requests in time.
        if (!guard.IsSiloActive || ofHost.GetService<IServerSteps>() is not null)
        {
            return;
        }

        var timeout = ofHost.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        PrepareAsync(cancellationToken).Ignore();
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return;
        }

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
        var began = guard.Time.GetTimestamp();
        var share = LeastShareOf(timeout);
        var speed = ProcessorSpeed.Full;
        if (timeout / 2 > WaitsOfSilo)
        {
            // Most stops are over before the speed matters. Under a shorter time-out, it never does.
            await WaitUntilAsync(share - ProcessorSpeed.Duration).ConfigureAwait(false);
            speed = await processor.MeasureAsync().ConfigureAwait(false);
        }

        // Buckets that are handed over meanwhile need no more time.
        while (true)
        {
            await WaitUntilAsync(share).ConfigureAwait(false);
            var longer = ShareOfOthers(timeout, guard.TimeForBuckets, speed);
            if (longer <= share)
            {
                return share;
            }

            share = longer;
        }

        Task WaitUntilAsync(TimeSpan elapsed)
        {
            var left = elapsed - guard.Time.GetElapsedTime(began);
            return Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, guard.Time, cancellationToken);
        }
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

    /// <summary>Uses the wait for work that the stop would have to do. The requests that still run keep their limits.</summary>
    private async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(BeforeHandover, guard.Time, cancellationToken).ConfigureAwait(false);
        if (guard.IsSiloActive)
        {
            services.GetRequiredService<IdleBuckets>().PrepareForStop();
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
