using Orleans.Storage;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Usage;

namespace Throttle.Grains.Storage;

/// <summary>Grain storage whose writes are measured, and whose operations have spans; see <see cref="ThrottleTraces"/>.</summary>
/// <param name="inner">The storage.</param>
/// <param name="writes">Receives how long each write took, and whether it succeeded.</param>
/// <param name="time">Measures the age of a failure.</param>
internal sealed class MeasuredStorage(IGrainStorage inner, LatencyLog writes, TimeProvider time) : IGrainStorage
{
    private const string Write = "write";

    private static readonly TimeSpan FailureTime = TimeSpan.FromSeconds(30);

    private long _writeFailedAt;
    private long _bucketWrites;

    /// <summary>Raised for each read of a damaged record, on any thread.</summary>
    public event Action<RecordName>? Damaged;

    /// <summary>Asks grains of this silo to store again what the store has lost.</summary>
    public event Func<Task>? WritingBack;

    /// <summary>How long the writes took.</summary>
    public LatencyLog Writes => writes;

    /// <summary>Whether the last write has failed, not long ago. A conflict is no failure of the storage.</summary>
    public bool AreWritesFailing
    {
        get
        {
            var failedAt = Volatile.Read(ref _writeFailedAt);
            return failedAt != 0 && time.GetElapsedTime(failedAt) < FailureTime;
        }
    }

    /// <summary>The number of writes of buckets since the start.</summary>
    public long BucketWrites => Volatile.Read(ref _bucketWrites);

    /// <summary>Raises <see cref="WritingBack"/>, and waits for all grains.</summary>
    public Task WriteBackAsync() => Task.WhenAll((WritingBack?.GetInvocationList() ?? []).Cast<Func<Task>>().Select(writeBack => writeBack()));

    /// <summary>Raises <see cref="Damaged"/>. The reader does so, because a read then needs no async frame here.</summary>
    public void ReportDamaged(RecordName name) => Damaged?.Invoke(name);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => ThrottleTraces.AreOn
        ? TraceAsync("read", stateName, grainId, grainState, static (storage, record, id, state) => storage.ReadStateAsync(record, id, state))
        : inner.ReadStateAsync(stateName, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        TraceAsync(
            Write, stateName, grainId, grainState, static (storage, name, id, state) => storage.WriteStateAsync(name, id, state), writes);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        TraceAsync("clear", stateName, grainId, grainState, static (storage, record, id, state) => storage.ClearStateAsync(record, id, state), writes);

    private void NoteWrite(string operation, string record)
    {
        if (operation == Write)
        {
            Volatile.Write(ref _writeFailedAt, 0);
            Interlocked.Add(ref _bucketWrites, record == "bucket" ? 1 : 0);
        }
    }

    private async Task TraceAsync<TState>(
        string name, string record, GrainId grainId, TState state, Func<IGrainStorage, string, GrainId, TState, Task> operation, LatencyLog? log = null)
    {
        using var span = ThrottleTraces.StartStorage(name, record);
        var startedAt = log?.Start() ?? 0;
        var isSuccess = false;
        try
        {
            // The operation starts in the grain's turn, because it reads the state. The rest touches no grain, and so needs no turn.
            await operation(inner, record, grainId, state).ConfigureAwait(false);
            isSuccess = true;
            NoteWrite(name, record);
        }
        catch (Exception e) when (name == Write && e is not InconsistentStateException)
        {
            Volatile.Write(ref _writeFailedAt, Math.Max(1, time.GetTimestamp()));
            throw;
        }
        finally
        {
            log?.End(startedAt, isSuccess);
            if (!isSuccess)
            {
                ThrottleTraces.Fail(span, Failure.Of(FailureReason.Storage));
            }
        }
    }
}
