namespace Throttle.Silo.Stores;

/// <summary>Gives the thread pool one more thread for each statement that is late. Safe for concurrent use.</summary>
/// <remarks>
/// When a statement times out, Npgsql sends a cancel request synchronously, whatever its settings. If the server is silent, that blocks a thread of
/// the pool for seconds. A few such statements would stall the whole silo, because the pool adds threads only slowly.
/// </remarks>
/// <param name="time">Measures the statements.</param>
/// <param name="add">Changes the minimum of the thread pool by a number.</param>
internal sealed class SpareThreads(TimeProvider time, Action<int> add)
{
    /// <summary>Less than the shortest command time-out.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(500);

    private static readonly Lock Gate = new();

    public static SpareThreads OfProcess { get; } = new(TimeProvider.System, AddToPool);

    /// <summary>Awaits a statement.</summary>
    public async Task<T> CoverAsync<T>(Task<T> statement)
    {
        await ((Task)statement).WaitAsync(LateAfter, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!statement.IsCompleted)
        {
            add(1);
            await ((Task)statement).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            add(-1);
        }

        return await statement.ConfigureAwait(false);
    }

    private static void AddToPool(int count)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out var workers, out var ports);
            ThreadPool.SetMinThreads(workers + count, ports);
        }
    }
}
