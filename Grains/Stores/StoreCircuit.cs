using Throttle.Core.Engine;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>A circuit breaker: while no operation on the store succeeds, all of them fail at once. It also knows the reason. Safe for concurrent use.</summary>
/// <remarks>Silence is counted in ticks, not in time, so that a pause of this process is no outage of the store.</remarks>
/// <param name="inner">The store.</param>
/// <param name="storeName">The store's name, for people.</param>
/// <param name="patience">The number of ticks without any success that opens the circuit.</param>
internal sealed class StoreCircuit(IRecords inner, string storeName, int patience) : IRecords, IStoreHealth, IHealthWarning, IStoreState
{
    /// <summary>A failed write is reported for this many ticks, unless a write succeeds. Probes only read, so they miss a full store.</summary>
    public const int WriteFailureTicks = 60;

    private volatile CancellationTokenSource _open = new();
    private volatile string? _readFailure;
    private volatile string? _writeFailure;
    private long _ticks;
    private long _succeededAt;
    private long _writeFailedAt;

    /// <summary>The part of the store's health that the outcome of an operation shows.</summary>
    private enum Evidence
    {
        None,
        Read,
        Write,
    }

    public string? Problem => _readFailure ?? (_open.IsCancellationRequested ? Silence : _writeFailure);

    /// <summary>The problem without the store's address, because anybody may read the health.</summary>
    public string? Warning => Problem?.Replace(storeName, "The store", StringComparison.Ordinal);

    public long? Heartbeats { get; set; }

    private string Silence => $"{storeName} cannot be used: it does not answer.";

    public Task<RawRecord?> ReadAsync(RecordName name) =>
        IsClosed(out var open) ? PassAsync(inner.ReadAsync(name), Evidence.Read, open) : RefuseAsync<RawRecord?>();

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) =>
        IsClosed(out var open) ? PassAsync(inner.WriteAsync(name, expected, value), Evidence.Write, open) : RefuseAsync<string?>();

    // Deletions and scans say nothing about the store. A full Redis still deletes, and a missing right or a reshard fails only these.
    public Task<bool> DeleteAsync(RecordName name, string expected) =>
        IsClosed(out var open) ? PassAsync(inner.DeleteAsync(name, expected), Evidence.None, open) : RefuseAsync<bool>();

    public Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) =>
        IsClosed(out var open) ? PassAsync(inner.ScanAsync(prefix, cursor, count), Evidence.None, open) : RefuseAsync<RecordPage>();

    public Task<bool> ScrubAsync() => inner.ScrubAsync();

    public Task<string?> FindRiskAsync(bool mustBeDurable) => inner.FindRiskAsync(mustBeDurable);

    public Task KeepAsync(IReadOnlyList<RawRecord> records) => inner.KeepAsync(records);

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
        PassAsync(inner.ReadAsync(new("probe", "probe", FormattableString.Invariant($"{now}"))), Evidence.Read, CancellationToken.None).Ignore();
    }

    private bool IsClosed(out CancellationToken open)
    {
        open = _open.Token;
        return !open.IsCancellationRequested;
    }

    private IOException Refusal() => new(_readFailure ?? Silence);

    private Task<T> RefuseAsync<T>() => Task.FromException<T>(Refusal());

    private async Task<T> PassAsync<T>(Task<T> running, Evidence evidence, CancellationToken open)
    {
        try
        {
            var result = await running.WaitAsync(open).ConfigureAwait(false);
            Note(null, evidence);
            return result;
        }
        catch (IOException e)
        {
            Note(e.Message, evidence);
            throw;
        }
        catch (OperationCanceledException) when (open.IsCancellationRequested)
        {
            // A late outcome still shows whether the store is back.
            PassAsync(running, evidence, CancellationToken.None).Ignore();
            throw Refusal();
        }
    }

    private void Note(string? failure, Evidence evidence)
    {
        if (evidence == Evidence.None)
        {
            return;
        }

        if (failure is null)
        {
            Volatile.Write(ref _succeededAt, Volatile.Read(ref _ticks));
        }

        if (evidence == Evidence.Write)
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
