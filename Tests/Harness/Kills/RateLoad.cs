using System.Diagnostics;
using Throttle.Tests.Harness.Faults;

namespace Throttle.Tests.Harness.Kills;

/// <summary>Asks for one key all the time, whose bucket is in memory and refills fast.</summary>
internal sealed class RateLoad(ServerClient server) : ILoad
{
    /// <summary>The permits of a full bucket.</summary>
    public const int Capacity = 20;

    /// <summary>The permits that refill in a second.</summary>
    public const int PerSecond = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private long _granted;
    private double _mostBeyond;

    public bool HasBegun => Volatile.Read(ref _granted) > 0;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // For every interval that ends now, the permits beyond PerSecond × T. Only the largest number matters.
        var most = 0.0;
        var before = Stopwatch.GetTimestamp();
        while (!cancellationToken.IsCancellationRequested)
        {
            var sentAt = Stopwatch.GetTimestamp();
            if (await server.AskAsync("client", "1") == Outcome.Granted)
            {
                // The permit was granted between the request and the answer, so an interval that begins with it may begin with the request.
                var now = Stopwatch.GetTimestamp();
                most = 1 + Math.Max(most - (PerSecond * Stopwatch.GetElapsedTime(before, now).TotalSeconds), -PerSecond * Stopwatch.GetElapsedTime(sentAt, now).TotalSeconds);
                _mostBeyond = Math.Max(_mostBeyond, most - Capacity);
                _granted++;
                before = now;
            }

            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }
    }

    public Task FinishAsync(KillFigures figures)
    {
        figures.Granted += _granted;
        figures.Beyond += (long)Math.Ceiling(_mostBeyond - 0.001);
        return Task.CompletedTask;
    }
}
