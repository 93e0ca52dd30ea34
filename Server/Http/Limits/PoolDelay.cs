using System.Diagnostics;
using Microsoft.Extensions.Hosting;

namespace Throttle.Server.Http;

/// <summary>
/// Measures how long work waits for a thread of the pool. A server that is asked for more than it can do reads requests late, and cannot see how long
/// they have waited in front of it. This delay tells it.
/// </summary>
internal sealed class PoolDelay : IHostedService, IDisposable
{
    // A request with a long body needs a thread many times, and waits each time.
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    // The delay changes fast, and a server that has just started is slow for a moment. So the mean of about a second counts.
    private const int Weight = 16;

    private readonly ManualResetEventSlim _stop = new();
    private long _queuedAt;
    private long _last;
    private long _mean;

    /// <summary>Whether work has waited too long for about a second.</summary>
    public bool IsTooLong => Volatile.Read(ref _mean) > Longest.Ticks;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // A timer of .NET would itself wait for the pool.
        new Thread(Measure) { IsBackground = true, Name = "Throttle pool delay" }.Start();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _stop.Set();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose() => _stop.Set();

    private void Measure()
    {
        while (!_stop.Wait(Interval))
        {
            var queuedAt = Volatile.Read(ref _queuedAt);
            var delay = queuedAt == 0 ? Volatile.Read(ref _last) : Stopwatch.GetElapsedTime(queuedAt).Ticks;
            _mean += (delay - _mean) / Weight;
            if (queuedAt == 0)
            {
                _queuedAt = Stopwatch.GetTimestamp();
                ThreadPool.UnsafeQueueUserWorkItem(static delay => delay.End(), this, preferLocal: false);
            }
        }
    }

    private void End()
    {
        Volatile.Write(ref _last, Stopwatch.GetElapsedTime(_queuedAt).Ticks);
        Volatile.Write(ref _queuedAt, 0);
    }
}
