using System.Collections.Concurrent;
using System.Text.Json;
using Orleans.Storage;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>A storage provider of an application, for one silo: it can only read, write and clear.</summary>
internal sealed class JsonRecords(ConcurrentDictionary<string, JsonElement> records, IGrainStorageSerializer serializer) : IGrainStorage
{
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var exists = records.TryGetValue($"{stateName}/{grainId}", out var record);
        grainState.State = exists ? serializer.Deserialize<T>(new BinaryData(record.GetRawText())) : Activator.CreateInstance<T>();
        (grainState.RecordExists, grainState.ETag) = (exists, exists ? "stored" : null);
        return Task.CompletedTask;
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        records[$"{stateName}/{grainId}"] = JsonElement.Parse(serializer.Serialize(grainState.State).ToString());
        (grainState.RecordExists, grainState.ETag) = (true, "stored");
        return Task.CompletedTask;
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        records.TryRemove($"{stateName}/{grainId}", out _);
        return ReadStateAsync(stateName, grainId, grainState);
    }
}
