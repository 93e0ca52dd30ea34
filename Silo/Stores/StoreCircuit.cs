using Throttle.Grains;
using Throttle.Grains.Storage;

namespace Throttle.Silo.Stores;

/// <summary>A circuit breaker: while no operation on the store succeeds, all of them fail at once. It also knows the reason. Safe for concurrent use.</summary>
/// <remarks>Silence is counted in ticks, not in time, so that a pause of this process is no outage of the store.</remarks>
/// <param name="inner">The store.</param>
/// <param name="storeName">The store's name, for people.</param>
/// <param name="patience">The number of ticks without any success that opens the circuit.</param>
internal sealed class StoreCircuit(IRecords inner, string storeName, int patience) : IRecords, IStoreHealth, IHealthWarning
{
    /// <summary>A failed write is reported for this many ticks, unless a write succeeds. Probes only read, so they miss a full store.</summary>
    public const int WriteFailureTicks = 60;

    private volatile CancellationTokenSource _open = new();
    private volatile string? _readFailure;
    private volatile string? _writeFailure;
    private long _ticks;
    private long _succeededAt;
    private long _writeFailedAt;

    public string? Problem => _readFailure ?? (_open.IsCancellationRequested ? Silence : _writeFailure);

    /// <summary>The problem without the store's address, because anybody may read the health.</summary>
    public string? Warning => Problem?.Replace(storeName, "The store", StringComparison.Ordinal);

    private string Silence => $"{storeName} cannot be used: it does not answer.";

    public Task<RawRecord?> ReadAsync(RecordName name) => PassAsync(() => ObserveAsync(inner.ReadAsync(name), isWrite: false));

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) =>
        PassAsync(() => ObserveAsync(inner.WriteAsync(name, expected, value), isWrite: true));

    // Deletions and scans say nothing about the store. A full Redis still deletes, and a missing right or a reshard fails only these.
    public Task<bool> DeleteAsync(RecordName name, string expected) => PassAsync(() => inner.DeleteAsync(name, expected));

    public Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) => PassAsync(() => inner.ScanAsync(prefix, cursor, count));

    public Task<bool> ScrubAsync() => inner.ScrubAsync();

    /// <summary>Opens or closes the circuit, and probes the store. Calls must not overlap.</summary>
    public void Tick()
    {
        var now = Interlocked.Increment(ref _ticks);
        if (now - Volatile.Read(ref _succeededAt) > patience)
        {
            _open.Cancel();
        }
        else if (_open.IsCancellationRequested)
        {
            (_open, _writeFailure) = (new(), null);
        }

        if (now - Volatile.Read(ref _writeFailedAt) > WriteFailureTicks)
        {
            _writeFailure = null;
        }

        // Changing keys reach all shards of Redis Cluster, so that one lost shard does not open the circuit for the others.
        ObserveAsync(inner.ReadAsync(new("probe", "probe", FormattableString.Invariant($"{now}"))), isWrite: false).Ignore();
    }

    private async Task<T> PassAsync<T>(Func<Task<T>> operation)
    {
        var open = _open.Token;
        if (!open.IsCancellationRequested)
        {
            var running = operation();
            try
            {
                return await running.WaitAsync(open).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (open.IsCancellationRequested)
            {
                running.Ignore();
            }
        }

        throw new IOException(_readFailure ?? Silence);
    }

    private async Task<T> ObserveAsync<T>(Task<T> operation, bool isWrite)
    {
        try
        {
            var result = await operation.ConfigureAwait(false);
            Volatile.Write(ref _succeededAt, Volatile.Read(ref _ticks));
            Note(null, isWrite);
            return result;
        }
        catch (IOException e)
        {
            Note(e.Message, isWrite);
            throw;
        }
    }

    private void Note(string? failure, bool isWrite)
    {
        if (isWrite)
        {
            Volatile.Write(ref _writeFailedAt, Volatile.Read(ref _ticks));
            _writeFailure = failure;
            return;
        }

        // If reads failed too, the writes failed of an outage, which is over.
        if (failure is null && _readFailure is not null)
        {
            _writeFailure = null;
        }

        _readFailure = failure;
    }
}
