using Throttle.Core.Budgets;

namespace Throttle.Server.Audit;

/// <summary>Repeats steps that must outlast their request, with a backoff from 1 second to 1 minute, for about an hour.</summary>
internal sealed class BackgroundRetries(TimeProvider clock) : IDisposable
{
    private const int MaxAttempts = 65;

    private static readonly int MaxPending = MemoryBudget.FitCache(10_000, bytesEach: 2_000);

    private readonly CancellationTokenSource _stopping = new();
    private int _pending;

    /// <summary>Starts to repeat a step.</summary>
    /// <param name="attempt">Returns whether the step is done. An exception means that it is not.</param>
    /// <param name="giveUp">Called with the last exception, if there was one, when the step stays undone.</param>
    public void Start(Func<Task<bool>> attempt, Action<Exception?> giveUp) => _ = RunAsync(attempt, giveUp);

    public void Dispose() => _stopping.Cancel();

    private async Task RunAsync(Func<Task<bool>> attempt, Action<Exception?> giveUp)
    {
        var (hasRoom, isDone, last) = (Interlocked.Increment(ref _pending) <= MaxPending, false, (Exception?)null);
        for (int i = 0, seconds = 1; hasRoom && !isDone && i < MaxAttempts && !_stopping.IsCancellationRequested; i++, seconds = Math.Min(60, 2 * seconds))
        {
            try
            {
                await Task.Delay(TimeSpan.FromSeconds(seconds), clock, _stopping.Token).ConfigureAwait(false);
                isDone = await attempt().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                last = e;
            }
        }

        Interlocked.Decrement(ref _pending);
        if (!isDone)
        {
            giveUp(last);
        }
    }
}
