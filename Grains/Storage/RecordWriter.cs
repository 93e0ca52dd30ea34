using Orleans.Storage;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Grains.Storage;

/// <summary>
/// Writes the record of a bucket or a queue. One write runs at a time, and the next one serves all callers that arrive meanwhile. Use it only on
/// the grain's scheduler.
/// </summary>
/// <remarks>Orleans' own persistent state would cost memory in every activation, although most buckets are not persisted.</remarks>
internal abstract class RecordWriter<TRecord>(SiloContext silo, GrainId grain, string stateName, Func<TRecord?, TRecord?, bool> isSame)
    where TRecord : class, new()
{
    private TaskCompletionSource<Failure?>? _running;
    private TaskCompletionSource<Failure?>? _next;

    /// <summary>Whether a write runs or is requested.</summary>
    public bool IsBusy => (_running ?? _next) is not null;

    protected SiloContext Silo => silo;

    protected GrainId Grain => grain;

    protected RecordStore<TRecord> Record { get; } = new(silo.Storage, stateName, grain, isSame);

    /// <summary>A number that identifies this activation in the records that it writes.</summary>
    protected long Writer { get; } = RequestNote.NextCall();

    /// <summary>Whether the silo is sure of its place in the cluster, so that no other silo was given its grains.</summary>
    protected abstract bool IsInCluster { get; }

    /// <summary>Whether a write must not begin at the moment. The reason for that must end with a call of <see cref="Start"/>.</summary>
    protected virtual bool IsDeferred => false;

    /// <summary>Starts the requested write, unless one is running.</summary>
    public void Start()
    {
        if (_running is null && _next is { } next && !IsDeferred)
        {
            (_running, _next) = (next, null);
            RunAsync(next).Ignore();
        }
    }

    /// <summary>Requests a write, and starts it if possible.</summary>
    /// <returns>The reason for its failure, or null.</returns>
    protected Task<Failure?> RequestAsync()
    {
        var write = _next ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        Start();
        return write.Task;
    }

    /// <summary>Waits until no write runs or is requested.</summary>
    protected async Task IdleAsync()
    {
        while ((_running ?? _next) is { } write)
        {
            await write.Task;
        }
    }

    /// <summary>Writes or clears the record. If the store has lost writes, the state in memory replaces the older record.</summary>
    /// <exception cref="InconsistentStateException">Another activation has written the record.</exception>
    protected async Task StoreAsync(Func<Task> store)
    {
        for (var isRestoring = false; ; isRestoring = true)
        {
            try
            {
                await Record.KnowAsync();
                await store();
                return;
            }
            catch (InconsistentStateException e)
            {
                if (isRestoring || !await Record.AcceptOlderAsync(IsOlder, () => IsInCluster))
                {
                    Record.Unlearn();
                    OnConflict(e);
                    throw;
                }

                OnLostWrites();
            }
        }
    }

    /// <summary>Brings the record up to date through <see cref="StoreAsync"/>, if that is still necessary.</summary>
    protected abstract Task WriteAsync();

    /// <summary>Called after each write, before its callers continue and before the next one begins.</summary>
    /// <param name="error">The reason for its failure, or null.</param>
    protected abstract void OnWriteEnded(Failure? error);

    /// <summary>Whether a record that differs from the expected one holds nothing that the state in memory lacks.</summary>
    protected abstract bool IsOlder(TRecord found);

    /// <summary>Called before an older record is replaced.</summary>
    protected abstract void OnLostWrites();

    /// <summary>Called when another activation has written the record. The state in memory is then outdated.</summary>
    protected abstract void OnConflict(Exception reason);

    private async Task RunAsync(TaskCompletionSource<Failure?> write)
    {
        Failure? error = null;
        try
        {
            await WriteAsync();
        }
        catch (Exception e)
        {
            error = silo.Failures.Tell(FailureReason.Storage, grain.ToString(), e);
        }

        _running = null;
        OnWriteEnded(error);
        write.SetResult(error);
        Start();
    }
}
