using System.Collections.Concurrent;
using Orleans.Serialization;
using Orleans.Storage;

namespace Throttle.Testing;

/// <summary>Grain storage in the memory of the test. Orleans' memory storage would lose records with each silo that the test stops.</summary>
internal sealed class SharedStorage(ConcurrentDictionary<(string, GrainId), SharedStorage.Entry> records, Serializer serializer) : IGrainStorage
{
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var entry = records.GetValueOrDefault((stateName, grainId));
        grainState.State = entry is null ? Activator.CreateInstance<T>() : serializer.Deserialize<T>(entry.Bytes);
        (grainState.ETag, grainState.RecordExists) = (entry?.ETag, entry is not null);
        return Task.CompletedTask;
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        SwapAsync((stateName, grainId), grainState, new(Guid.NewGuid().ToString("N"), serializer.SerializeToArray(grainState.State)));

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => SwapAsync((stateName, grainId), grainState, next: null);

    private Task SwapAsync<T>((string, GrainId) name, IGrainState<T> state, Entry? next)
    {
        var old = records.GetValueOrDefault(name);
        var isSwapped = old?.ETag == state.ETag && (old is null ? next is null || records.TryAdd(name, next)
            : next is null ? records.TryRemove(KeyValuePair.Create(name, old))
            : records.TryUpdate(name, next, old));
        if (!isSwapped)
        {
            return Task.FromException(new InconsistentStateException($"Another writer has changed {name}.", old?.ETag, state.ETag));
        }

        (state.ETag, state.RecordExists) = (next?.ETag, next is not null);
        return Task.CompletedTask;
    }

    internal sealed record Entry(string ETag, byte[] Bytes);
}
