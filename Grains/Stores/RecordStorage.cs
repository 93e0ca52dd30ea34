using Orleans.Serialization;
using Orleans.Storage;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>Keeps the state of grains in one of the server's stores, with checksums.</summary>
internal sealed class RecordStorage(IRecords records, Serializer serializer) : IGrainStorage
{
    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var record = await records.ReadAsync(RecordName.Of(stateName, grainId)).ConfigureAwait(false);
        grainState.State = record is null ? Activator.CreateInstance<T>() : Deserialize<T>(record);
        (grainState.ETag, grainState.RecordExists) = (record?.Tag, record is not null);
    }

    /// <inheritdoc/>
    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var name = RecordName.Of(stateName, grainId);
        var value = RecordChecksum.Seal(name, serializer.SerializeToArray(grainState.State));
        var tag = await records.WriteAsync(name, grainState.ETag, value).ConfigureAwait(false);
        (grainState.ETag, grainState.RecordExists) = (tag ?? throw Conflict(name, grainState.ETag), true);
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var name = RecordName.Of(stateName, grainId);
        var isDeleted = grainState.ETag is { } tag && await records.DeleteAsync(name, tag).ConfigureAwait(false);
        if (!isDeleted && await records.ReadAsync(name).ConfigureAwait(false) is not null)
        {
            throw Conflict(name, grainState.ETag);
        }

        (grainState.State, grainState.ETag, grainState.RecordExists) = (Activator.CreateInstance<T>(), null, false);
    }

    private static InconsistentStateException Conflict(RecordName name, string? tag) =>
        new($"A record '{name.State}' of {name.Type} has changed since this activation read it.", "", tag ?? "");

    private T Deserialize<T>(RawRecord record)
    {
        try
        {
            if (RecordChecksum.TryOpen(record.Name, record.Value, out var payload) && serializer.Deserialize<T>(payload) is { } state)
            {
                return state;
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new DamagedRecordException(record.Name, record.Tag, e);
        }

        throw new DamagedRecordException(record.Name, record.Tag);
    }
}
