using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Lifecycle;

/// <summary>Keeps an application's requests and services from using up the time of its silo's stop.</summary>
/// <remarks>The host stops them first, and waits for an open response until the one time-out of all services ends.</remarks>
internal sealed partial class EarlyStop(IServiceProvider services, StopGuard guard, SiloLife life, ILogger<EarlyStop> log)
    : IHostedService
{
    // In an ordinary stop, the silo's turn comes sooner.
    private static readonly TimeSpan BeforeHandover = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ForSilo = TimeSpan.FromSeconds(10);

    private volatile Task _stopping = Task.CompletedTask;
    private bool _isWatching;

    /// <summary>Returns the part of the host's time-out that the silo leaves to the others: at least half of it.</summary>
    public static TimeSpan ShareOfOthers(TimeSpan timeout, TimeSpan forBuckets)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return timeout;
        }

        var rest = timeout - ForSilo - forBuckets;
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

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Lets an early stop finish. Orleans' own service comes next, and would throw once the host's time is over.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => _stopping;

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        // A server ends its own requests in time.
        if (!guard.IsSiloActive || services.GetService<IServerSteps>() is not null)
        {
            return;
        }

        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        var share = ShareOfOthers(timeout, guard.TimeForBuckets);
        HandOverAsync(cancellationToken).Ignore();
        await Task.Delay(share, guard.Time, cancellationToken).ConfigureAwait(false);
        if (guard.IsSiloActive)
        {
            LogHeldUp(log, Math.Round(share.TotalSeconds, 1));
            _stopping = guard.StopSiloAsync();
        }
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
        "A request or a hosted service has held up the stop for {Seconds} s, so the silo stops now to keep its counts. "
            + "End long responses at ApplicationStopping, or raise HostOptions.ShutdownTimeout")]
    private static partial void LogHeldUp(ILogger log, double seconds);
}
