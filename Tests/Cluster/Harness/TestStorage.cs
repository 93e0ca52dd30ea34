using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;
using Throttle.Grains.Storage;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Grain storage that outlives every silo, counts what is done, and is slow, fails or conflicts when a test says so. A record is
/// kept as its serialized bytes with a version, as a real store keeps it.
/// </summary>
public sealed class TestStorage : IGrainStorage
{
    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();
    private readonly ConcurrentDictionary<(string State, GrainId Grain), Record> _records = [];
    private readonly ConcurrentDictionary<GrainId, int> _writes = [];
    private volatile Func<StorageOperation, GrainId, StorageFault>? _fault;
    private readonly ConcurrentDictionary<StorageOperation, TaskCompletionSource> _held = [];
    private int _underWay;
    private int _waiting;
    private long _bytesWritten;

    /// <summary>The id of the clusters on this storage and its copies. Under another one, a restart would wait for the claim on the queues.</summary>
    public string ClusterId { get; private init; } = $"cluster-{Guid.NewGuid():N}";

    /// <summary>Is raised when an operation on the records of this storage has ended.</summary>
    public ChangeSignal Changed { get; } = new();

    /// <summary>The size of all records that were written.</summary>
    public long BytesWritten => Interlocked.Read(ref _bytesWritten);

    /// <summary>Operations that have begun and not ended.</summary>
    public int UnderWay => Volatile.Read(ref _underWay);

    /// <summary>Operations that a <see cref="Hold"/> holds back.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Returns a task that an operation of a grain waits for. If the task fails, so does the operation.</summary>
    public Func<GrainId, Task>? Delay { get; set; }

    /// <summary>How often a grain's records were written, failures left out.</summary>
    public int WritesOf(GrainId grain) => _writes.GetValueOrDefault(grain);

    /// <summary>Whether there is a record of the grain.</summary>
    public bool Holds(GrainId grain) => Grains.Contains(grain);

    /// <summary>Every record's grain.</summary>
    public IEnumerable<GrainId> Grains => _records.Select(r => r.Value.GrainKey is { } key ? GrainId.Create(r.Key.Grain.Type, key) : r.Key.Grain);

    /// <summary>Holds operations of these kinds back from now on, or all where none is named, until <see cref="Release"/>.</summary>
    public void Hold(params StorageOperation[] kinds)
    {
        foreach (var kind in AllIfNone(kinds))
        {
            _held[kind] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Lets the operations of these kinds go that were held back, or all where none is named.</summary>
    public void Release(params StorageOperation[] kinds)
    {
        foreach (var kind in AllIfNone(kinds))
        {
            if (_held.TryRemove(kind, out var held))
            {
                held.SetResult();
            }
        }
    }

    /// <summary>Decides from now on what becomes of each operation; null for the usual.</summary>
    public void Break(Func<StorageOperation, GrainId, StorageFault>? fault) => _fault = fault;

    /// <summary>Forgets everything, as a store without a disk does that is started again.</summary>
    public void Lose() => _records.Clear();

    /// <summary>Deletes the records of one type of grain.</summary>
    public void Delete(GrainType type) => _records.Keys.Where(name => name.Grain.Type.Equals(type)).ToList().ForEach(name => _records.TryRemove(name, out _));

    /// <summary>Returns a storage with the present records. A cluster that starts on it is this one after a crash.</summary>
    public TestStorage Copy()
    {
        var copy = new TestStorage { ClusterId = ClusterId };
        copy.GoBackTo(this);
        return copy;
    }

    /// <summary>Loses every write since a copy was made, as a failover to a replica that lags does.</summary>
    public void GoBackTo(TestStorage copy)
    {
        _records.Clear();
        foreach (var (place, record) in copy._records)
        {
            _records[place] = record;
        }
    }

    /// <summary>Returns a storage that uses a real one, and keeps <see cref="UnderWay"/> and <see cref="Grains"/> true for it.</summary>
    public IGrainStorage Watch(IGrainStorage real) => new Watched(this, real);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        DoAsync(StorageOperation.Read, grainId, () =>
        {
            var isThere = _records.TryGetValue((stateName, grainId), out var record);
            grainState.State = isThere ? Serializer.Deserialize<T>(record!.Bytes) : Activator.CreateInstance<T>();
            (grainState.ETag, grainState.RecordExists) = (record?.ETag, isThere);
        });

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var written = new Record(Serializer.SerializeToArray(grainState.State!), Guid.NewGuid().ToString("N"), (grainState.State as BucketRecord)?.GrainKey);
        return DoAsync(StorageOperation.Write, grainId, () =>
        {
            _records.AddOrUpdate(
                (stateName, grainId),
                _ => grainState.ETag is null ? written : throw Conflict(grainId, null, grainState.ETag),
                (_, stored) => string.Equals(stored.ETag, grainState.ETag, StringComparison.Ordinal)
                    ? written
                    : throw Conflict(grainId, stored.ETag, grainState.ETag));
            (grainState.ETag, grainState.RecordExists) = (written.ETag, true);
            Interlocked.Add(ref _bytesWritten, written.Bytes.Length);
            _writes.AddOrUpdate(grainId, 1, (_, n) => n + 1);
        });
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        DoAsync(StorageOperation.Clear, grainId, () =>
        {
            if (_records.TryGetValue((stateName, grainId), out var stored) && !string.Equals(stored.ETag, grainState.ETag, StringComparison.Ordinal))
            {
                throw Conflict(grainId, stored.ETag, grainState.ETag);
            }

            _records.TryRemove((stateName, grainId), out _);
            (grainState.State, grainState.ETag, grainState.RecordExists) = (Activator.CreateInstance<T>(), null, false);
        });

    private static StorageOperation[] AllIfNone(StorageOperation[] kinds) => kinds is [] ? Enum.GetValues<StorageOperation>() : kinds;

    private static InconsistentStateException Conflict(GrainId grain, string? stored, string? current) =>
        new($"Somebody else wrote the state of {grain}.", stored, current);

    private async Task DoAsync(StorageOperation operation, GrainId grain, Action action)
    {
        Interlocked.Increment(ref _underWay);
        try
        {
            if (_held.TryGetValue(operation, out var held))
            {
                Interlocked.Increment(ref _waiting);
                await held.Task;
                Interlocked.Decrement(ref _waiting);
            }

            await (Delay?.Invoke(grain) ?? Task.CompletedTask);
            var fault = _fault?.Invoke(operation, grain) ?? StorageFault.None;
            if (fault == StorageFault.Conflict)
            {
                throw Conflict(grain, "another", null);
            }

            if (fault != StorageFault.FailsBefore)
            {
                action();
            }

            if (fault != StorageFault.None)
            {
                throw new IOException($"The store failed to {operation} {grain}, as the test told it to.");
            }
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
            Changed.Raise();
        }
    }

    private sealed record Record(byte[] Bytes, string ETag, string? GrainKey);

    private sealed class Watched(TestStorage counts, IGrainStorage real) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            CountAsync(real.ReadStateAsync(stateName, grainId, grainState));

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            counts._records[(stateName, grainId)] = new([], "", (grainState.State as BucketRecord)?.GrainKey);
            return CountAsync(real.WriteStateAsync(stateName, grainId, grainState));
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            counts._records.TryRemove((stateName, grainId), out _);
            return CountAsync(real.ClearStateAsync(stateName, grainId, grainState));
        }

        private async Task CountAsync(Task operation)
        {
            Interlocked.Increment(ref counts._underWay);
            try
            {
                await operation;
            }
            finally
            {
                Interlocked.Decrement(ref counts._underWay);
            }
        }
    }
}
