using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Time;

namespace Throttle.Client.Buckets;

/// <summary>Lets the stop of the host wait for permits that go back after their callers have left. Safe for concurrent use.</summary>
internal sealed partial class PendingReturns(GrainCalls calls, IOptions<HostOptions> host, ILogger<PendingReturns> log) : IHostedService
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    // If an open stream has used up the host's time, the silo stops only a little later.
    private static readonly TimeSpan AfterTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Task, bool> _returns = new();
    private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the stop begins to wait. A return then has only seconds left.</summary>
    public Task Stopping => _stopping.Task;

    /// <summary>Keeps a return until it ends.</summary>
    public void Add(Task returning)
    {
        _returns[returning] = true;
        RemoveAtEndAsync(returning).Ignore();
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        _stopping.TrySetResult();
        var longest = cancellationToken.IsCancellationRequested ? AfterTimeout : ShareOf(host.Value.ShutdownTimeout);
        var waiting = WaitForAllAsync().WaitAsync(Timeouts.OfStep(longest, calls.Time), calls.Time, CancellationToken.None);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!waiting.IsCompletedSuccessfully)
        {
            LogUnfinished(log, _returns.Count);
        }
    }

    /// <summary>A peer that stays silent must not use up the time of this silo's own stop.</summary>
    private static TimeSpan ShareOf(TimeSpan timeout)
    {
        var share = timeout / 6;
        return timeout == Timeout.InfiniteTimeSpan || share > LongestWait ? LongestWait : share;
    }

    private async Task RemoveAtEndAsync(Task returning)
    {
        await returning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _returns.TryRemove(returning, out _);
    }

    /// <summary>One return can add another before it ends.</summary>
    private async Task WaitForAllAsync()
    {
        while (_returns.Keys is { Count: > 0 } open)
        {
            await Task.WhenAll(open.Select(RemoveAtEndAsync)).ConfigureAwait(false);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The process stops while {Count} refunds are under way, so their calls may stay charged")]
    private static partial void LogUnfinished(ILogger log, int count);
}
