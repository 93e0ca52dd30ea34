using Microsoft.Extensions.Logging;
using Throttle.Core.Engine;

namespace Throttle.Client;

/// <summary>Runs the background loops of one service. A loop that throws is logged and started again. Safe for concurrent use.</summary>
/// <param name="time">The clock of all pauses.</param>
/// <param name="log">Receives the failures of each loop, at most one a minute.</param>
/// <param name="stopping">Ends the loops, as <see cref="StopAsync"/> does.</param>
internal sealed partial class BackgroundLoops(TimeProvider time, ILogger log, CancellationToken stopping = default) : IDisposable
{
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    // It is never disposed of: it has no timer, and a step may still read its token after the stop.
    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(stopping);
    private readonly Lock _gate = new();
    private readonly List<Task> _running = [];

    /// <summary>Cancelled when the loops stop.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The log. A service that starts before its host replaces it later.</summary>
    public ILogger Log { get; set; } = log;

    /// <summary>Pauses and then runs a step, again and again. Steps never overlap.</summary>
    /// <param name="job">The name in the log, such as "The sweep of the store".</param>
    /// <param name="pause">Returns the length of the next pause.</param>
    /// <param name="step">The step.</param>
    public void Repeat(string job, Func<TimeSpan> pause, Func<Task> step) => Run(job, async () =>
    {
        while (true)
        {
            await Task.Delay(pause(), time, Stopping).ConfigureAwait(false);
            await step().ConfigureAwait(false);
        }
    });

    /// <inheritdoc cref="Repeat(string, Func{TimeSpan}, Func{Task})"/>
    public void Repeat(string job, Func<TimeSpan> pause, Action step) => Repeat(job, pause, () =>
    {
        step();
        return Task.CompletedTask;
    });

    /// <summary>Runs a loop that waits by itself, such as the reader of a stream, until it returns.</summary>
    /// <remarks>The loop must observe <see cref="Stopping"/>.</remarks>
    public void Run(string job, Func<Task> loop)
    {
        var running = SuperviseAsync(job, loop);
        lock (_gate)
        {
            _running.RemoveAll(other => other.IsCompleted);
            _running.Add(running);
        }
    }

    /// <summary>Ends the loops, and waits for the steps that are running.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task ended;
        lock (_gate)
        {
            ended = Task.WhenAll(_running);
        }

        await ended.ConfigureAwait(false);
    }

    /// <summary>Ends the loops, but does not wait for a step. Use it if a step can wait for a silent store.</summary>
    public Task CancelAsync() => _stopping.CancelAsync();

    public void Dispose() => _stopping.Cancel();

    private async Task SuperviseAsync(string job, Func<Task> loop)
    {
        using var upkeep = ThrottleTraces.StartUpkeep();

        // Orleans passes a parent on only from a span that it has started. Without one, the called silo would begin a trace.
        RequestContext.Set("traceparent", upkeep.Id!);
        long? loggedAt = null;
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await loop().ConfigureAwait(false);
                return;
            }
            catch (Exception) when (Stopping.IsCancellationRequested || stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                if (loggedAt is null || time.GetElapsedTime(loggedAt.Value) >= LogInterval)
                {
                    loggedAt = time.GetTimestamp();
                    LogFailed(Log, e, job);
                }
            }

            await Task.Delay(RestartPause, time, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(100, LogLevel.Error, "{Job} has failed, and starts again")]
    private static partial void LogFailed(ILogger log, Exception reason, string job);
}
