using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>
/// Reads and writes one record in grain storage and keeps its version tag. A failed write may have taken effect all the same, so the next
/// operation reads the record first. Operations must run one at a time.
/// </summary>
/// <param name="storage">The grain storage.</param>
/// <param name="stateName">The name of the kind of record.</param>
/// <param name="grainId">The grain that owns the record.</param>
/// <param name="isSame">Whether the record that was read is the one that a failed operation tried to write; null stands for no record.</param>
internal sealed class RecordStore<TRecord>(
    IGrainStorage storage, string stateName, GrainId grainId, Func<TRecord?, TRecord?, bool> isSame)
    where TRecord : class, new()
{
    private bool _isKnown;
    private bool _isDoubtful;

    // The record that a failed operation may have stored all the same; null if the operation was a clear.
    private TRecord? _attempted;

    public string? Etag { get; private set; }

    public bool HasRecord { get; private set; }

    /// <summary>Continues with the tag of a record that another silo has read or written.</summary>
    public void Learn(string? etag, bool hasRecord) => (Etag, HasRecord, _isKnown) = (etag, hasRecord, true);

    /// <summary>Forgets the tag, so that the next operation reads the record again.</summary>
    public void Unlearn() => (_isKnown, _isDoubtful, _attempted) = (false, false, null);

    /// <summary>Reads the record; null if there is none.</summary>
    /// <exception cref="DamagedRecordException">The record is damaged. Its tag is then known, so it can be cleared or replaced.</exception>
    public async Task<TRecord?> ReadAsync()
    {
        var state = new GrainState<TRecord>(new());
        try
        {
            await storage.ReadStateAsync(stateName, grainId, state, CancellationToken.None);
        }
        catch (DamagedRecordException e)
        {
            (storage as MeasuredStorage)?.ReportDamaged(e.Name);
            Unlearn();
            Learn(e.Tag, hasRecord: true);
            throw;
        }

        Learn(state.ETag, state.RecordExists);
        (_isDoubtful, _attempted) = (false, null);
        return state.RecordExists ? state.State : null;
    }

    /// <summary>Reads the record; null if it is missing or damaged.</summary>
    public async Task<TRecord?> ReadIfIntactAsync()
    {
        try
        {
            return await ReadAsync();
        }
        catch (DamagedRecordException)
        {
            return null;
        }
    }

    /// <summary>Reads the record's tag if it is not known for certain. Call this before you create the record to write.</summary>
    /// <exception cref="InconsistentStateException">Another activation has written the record.</exception>
    public async Task KnowAsync()
    {
        if (_isKnown && !_isDoubtful)
        {
            return;
        }

        var (wasKnown, etag, hadRecord, attempted) = (_isKnown, Etag, HasRecord, _attempted);
        var record = await ReadAsync();
        if (wasKnown && Etag != etag && !isSame(record, attempted))
        {
            // The conflict stays until the caller has read the other record. Otherwise its next write would replace that unseen.
            var found = Etag;
            (Etag, HasRecord, _isDoubtful, _attempted) = (etag, hadRecord, true, attempted);
            throw new InconsistentStateException("another activation has written the record", found, etag);
        }
    }

    /// <summary>
    /// After a conflict, continues with the stored record if it holds nothing that the owner lacks, as after a failover of the store. Otherwise,
    /// and if this throws, the expected tag stays, so the next write meets the same conflict.
    /// </summary>
    /// <param name="isOlder">Judges the record that was found. A missing record is always older.</param>
    /// <param name="isInCluster">Whether the owner's silo is certain that the cluster counts it as alive.</param>
    /// <exception cref="IOException">The record is older, but the owner may not replace it yet.</exception>
    public async Task<bool> AcceptOlderAsync(Func<TRecord, bool> isOlder, Func<bool> isInCluster)
    {
        var state = new GrainState<TRecord>(new());
        try
        {
            await storage.ReadStateAsync(stateName, grainId, state, CancellationToken.None);
        }
        catch (DamagedRecordException e)
        {
            (storage as MeasuredStorage)?.ReportDamaged(e.Name);
            return false;
        }

        if (state.ETag == Etag || (state.RecordExists && !isOlder(state.State!)))
        {
            return false;
        }

        if (!isInCluster())
        {
            throw new IOException("The store has an older record, and this silo has no contact with its cluster.");
        }

        Unlearn();
        Learn(state.ETag, state.RecordExists);
        return true;
    }

    /// <summary>Writes the record. Its tag must be known.</summary>
    public Task WriteAsync(TRecord record) => StoreAsync(record);

    /// <summary>Clears the record, if there is one. Its tag must be known.</summary>
    public Task ClearAsync() => HasRecord ? StoreAsync(null) : Task.CompletedTask;

    private async Task StoreAsync(TRecord? attempted)
    {
        var state = new GrainState<TRecord>(attempted ?? new(), Etag) { RecordExists = HasRecord };
        (_isDoubtful, _attempted) = (true, attempted);
        await (attempted is null
            ? storage.ClearStateAsync(stateName, grainId, state, CancellationToken.None)
            : storage.WriteStateAsync(stateName, grainId, state, CancellationToken.None));
        (Etag, HasRecord, _isDoubtful, _attempted) = (state.ETag, state.RecordExists, false, null);
    }
}
