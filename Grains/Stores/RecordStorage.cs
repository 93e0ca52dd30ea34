using Orleans.Storage;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Stores;

/// <summary>Keeps the state of grains as raw records.</summary>
internal sealed class RecordStorage(IRecords records, RecordCodec codec) : IGrainStorage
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
        var value = codec.Write(name, grainState.State);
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

    private T Deserialize<T>(RawRecord record) => codec.ReadAs<T>(record) ?? throw new DamagedRecordException(record.Name, record.Tag);
}
