using System.Diagnostics;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Sends requests at a fixed rate, whether or not earlier ones were answered.</summary>
/// <param name="caller">Sends each request.</param>
/// <param name="keys">The keys to ask for, in turn. A key that is listed twice is asked twice as often.</param>
internal sealed class SteadyLoad(ICaller caller, IReadOnlyList<LoadKey> keys)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    private readonly List<Task<Ask>> _asks = [];
    private long _lastFailureAt = Stopwatch.GetTimestamp();

    /// <summary>Returns once every request was answered by its bucket for some time, or after the longest wait.</summary>
    public async Task WaitUntilSteadyAsync(TimeSpan time, TimeSpan longest)
    {
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastFailureAt)) < time && Stopwatch.GetElapsedTime(start) < longest)
        {
            await Task.Delay(Tick, TimeProvider.System);
        }
    }

    /// <summary>Sends requests until it is cancelled.</summary>
    /// <returns>All requests with their answers.</returns>
    public async Task<Ask[]> RunAsync(int perSecond, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(Tick, TimeProvider.System);
        while (!cancellationToken.IsCancellationRequested)
        {
            await timer.WaitForNextTickAsync(CancellationToken.None);
            while (start + (_asks.Count * Stopwatch.Frequency / perSecond) is var due && due <= Stopwatch.GetTimestamp())
            {
                _asks.Add(AskAsync(keys[_asks.Count % keys.Count], due));
            }
        }

        return await Task.WhenAll(_asks);
    }

    private async Task<Ask> AskAsync(LoadKey key, long dueAt)
    {
        var sentAt = Stopwatch.GetTimestamp();
        var outcome = await caller.AskAsync(key);
        if (outcome is not (Outcome.Granted or Outcome.Refused))
        {
            Volatile.Write(ref _lastFailureAt, Stopwatch.GetTimestamp());
        }

        return new(key, dueAt, sentAt, Stopwatch.GetTimestamp(), outcome);
    }
}
