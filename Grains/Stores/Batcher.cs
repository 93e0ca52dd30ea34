namespace Throttle.Grains.Stores;

/// <summary>Runs concurrent calls as batches, by default one at a time. A single call starts at once. Safe for concurrent use.</summary>
/// <param name="run">Returns one result for each call. If it throws, all calls of the batch fail.</param>
/// <param name="overlapClock">With a clock, the next batch also starts when a batch has taken <see cref="Patience"/>, so a hung one blocks nobody.</param>
internal sealed class Batcher<TCall, TResult>(Func<TCall[], Task<TResult[]>> run, TimeProvider? overlapClock = null)
{
    private const int MostCalls = 1_000;
    private const int MostBytes = 4 * 1024 * 1024;
    private readonly Lock _gate = new();
    private readonly Queue<Entry> _waiting = new();
    private readonly List<Task> _overdue = [];
    private bool _isRunning;

    public TimeSpan Patience { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The most batches that overlap.</summary>
    public int MostAtOnce { get; init; } = int.MaxValue;

    /// <param name="call">The call.</param>
    /// <param name="bytes">Its size. A batch ends with the call that makes it too large.</param>
    public Task<TResult> RunAsync(TCall call, int bytes = 0)
    {
        var entry = new Entry(call, bytes);
        lock (_gate)
        {
            _waiting.Enqueue(entry);
            if (!_isRunning)
            {
                _isRunning = ThreadPool.UnsafeQueueUserWorkItem(static batcher => _ = batcher.RunAllAsync(), this, preferLocal: false);
            }
        }

        return entry.Task;
    }

    private async Task RunAllAsync()
    {
        while (Take() is { Count: > 0 } batch)
        {
            var running = RunBatchAsync(batch);
            await (overlapClock is null ? running : running.WaitAsync(Patience, overlapClock)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _overdue.Add(running);
            _overdue.RemoveAll(batch => batch.IsCompleted);
            if (_overdue.Count >= MostAtOnce)
            {
                await Task.WhenAny(_overdue).ConfigureAwait(false);
            }
        }
    }

    private async Task RunBatchAsync(List<Entry> batch)
    {
        try
        {
            var results = await run([.. batch.Select(entry => entry.Call)]).ConfigureAwait(false);
            for (var i = 0; i < batch.Count; i++)
            {
                batch[i].SetResult(results[i]);
            }
        }
        catch (Exception e)
        {
            batch.ForEach(entry => entry.TrySetException(e));
        }
    }

    private List<Entry> Take()
    {
        var (batch, bytes) = (new List<Entry>(), 0L);
        lock (_gate)
        {
            while (batch.Count < MostCalls && bytes < MostBytes && _waiting.TryDequeue(out var entry))
            {
                batch.Add(entry);
                bytes += entry.Bytes;
            }

            _isRunning = batch.Count > 0;
        }

        return batch;
    }

    private sealed class Entry(TCall call, int bytes) : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TCall Call => call;

        public int Bytes => bytes;
    }
}
