using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Stores one queue as a record with its <see cref="WorkPages"/> and <see cref="LetterPages"/>.</summary>
internal sealed partial class WorkStorage(SiloContext silo, IStoredWork owner)
    : RecordWriter<WorkRecord>(silo, owner.GrainId, "work", (record, attempted) => record?.Stamp == attempted?.Stamp)
{
    private readonly WorkPages _pages = new(silo, owner.GrainId);
    private bool _isDirty;
    private bool _isClearing;

    // The record that this activation began with, and the instant at which it read it.
    private (Guid? Stamp, long Sequence, long WrittenAt, long ReadAt) _inherited;
    private long _sequence;

    // Whether the record holds only the ids of finished work, so that the sweep may delete it.
    private bool _mayExpire;

    /// <summary>Whether storage holds the current state of the queue.</summary>
    public bool IsSaved => !_isDirty && !IsBusy && !_isClearing;

    /// <summary>Whether storage has a record that holds only the ids of finished work.</summary>
    public bool HoldsOnlyIds => Record.HasRecord && _mayExpire;

    /// <summary>The instant at which the record was read, until this activation has written it; null after that.</summary>
    public long? UnclaimedSince { get; private set; }

    /// <summary>The older dead letters.</summary>
    public LetterPages Letters => field ??= new(_pages.Store, OnLostLetters);

    protected override bool IsInCluster => owner.IsInCluster;

    /// <summary>Records that the queue has changed.</summary>
    public void Touch() => _isDirty = true;

    /// <summary>Waits until dropped pages are deleted.</summary>
    /// <returns>A failure if one is left, or null.</returns>
    public async Task<Failure?> WaitForDeletionsAsync()
    {
        await _pages.Store.Deleting;
        return _pages.Store.Dropped.Count == 0 ? null : Failure.Of(FailureReason.Storage);
    }

    /// <summary>Waits for the current operation, and reads the queue; null if there is none. A pending clear is cancelled.</summary>
    public async Task<SavedWork?> ReadAsync()
    {
        await IdleAsync();
        _isClearing = false;
        var record = await Record.ReadAsync();
        _mayExpire = record?.HoldsOnlyIds() == true;
        _sequence = record?.Sequence ?? 0;
        _inherited = (record?.Stamp, _sequence, record?.WrittenAt ?? 0, Silo.Clock.Now);
        UnclaimedSince = _inherited.ReadAt;
        await Letters.OpenAsync(record ?? new());
        if (record is null)
        {
            _pages.DropAll();
            return null;
        }

        // Version 0.2.0 has no index of dead letters. The next write enters the queue there.
        _isDirty |= record.HasUnlistedDeadLetters();
        var (paged, missing) = await _pages.ReadAsync(record);
        if (missing > 0)
        {
            // Another activation may have dropped the page a moment ago.
            if ((await Record.ReadAsync())?.Stamp != record.Stamp)
            {
                throw new IOException("The record has changed.");
            }

            LogMissing(Silo.Log, missing, Grain);
        }

        return record.ToSaved(paged) with { OlderLetters = Letters };
    }

    /// <summary>Reads a page of dead letters.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async Task<Failure?> ReadAsync(LetterPage page)
    {
        try
        {
            await Letters.ReadAsync(page);
            return null;
        }
        catch (Exception e)
        {
            return Silo.Failures.Tell(FailureReason.Storage, Grain.ToString(), e);
        }
    }

    /// <summary>Writes the queue if it has changed, or clears its record if the queue is empty.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> SaveAsync() => IsSaved ? Task.FromResult<Failure?>(null) : RequestAsync();

    /// <summary>Clears the record, whatever the queue holds.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> ClearAsync()
    {
        _isClearing = true;
        return SaveAsync();
    }

    // Without a queue, this activation has dropped it after a conflict. The record then belongs to another one.
    protected override Task WriteAsync() => !_isClearing && owner.Work is null ? throw NoQueue() : StoreAsync(WriteRecordAsync);

    protected override void OnWriteEnded(Failure? error) => _isDirty |= error is not null;

    /// <summary>
    /// Whether a record is this activation's, or was written before it began. That may be long before, if the store has lost the record's
    /// deletion. A record of version 0.2.0 has no sequence, so only its stamp tells.
    /// </summary>
    protected override bool IsOlder(WorkRecord found) => found.Writer == 0
        ? found.Stamp == _inherited.Stamp
        : found.Writer == Writer
            || (found.Sequence <= _inherited.Sequence && found.WrittenAt <= _inherited.WrittenAt)
            || found.WrittenAt < _inherited.ReadAt - BucketStorage.ExpiryMarginTicks;

    protected override void OnLostWrites()
    {
        if (Record.HasRecord || !_mayExpire)
        {
            LogOlder(Silo.Log, Grain);
        }

        // The pages may be lost, too.
        DoubtPages();
        _isDirty = true;
        owner.Listing?.Doubt();
    }

    protected override void OnConflict(Exception reason)
    {
        LogConflict(Silo.Log, reason, Grain);
        owner.Forget(this);
    }

    private static FailureException NoQueue() => new(Failure.Of(FailureReason.Storage));

    private async Task WriteRecordAsync()
    {
        if (_isDirty && !_isClearing && owner.Work is { } paged)
        {
            await WritePagesAsync(paged);
        }

        while (!_isClearing && owner.Listing?.FindMissing(owner.Work) is { } missing)
        {
            await missing.AddAsync();
        }

        var now = Silo.Clock.Now;
        (var wasDirty, _isDirty) = (_isDirty, false);
        if (_isClearing || owner.Work?.IsEmpty(now) == true)
        {
            _pages.DropAll();
            Letters.Clear();
            Letters.Name();
            await Record.ClearAsync();
            _isClearing = false;
        }
        else if (owner.Work is not { } work)
        {
            throw NoQueue();
        }
        else if (wasDirty)
        {
            var record = RecordOf(work, now);
            await Record.WriteAsync(record);
            UnclaimedSince = null;
            _mayExpire = record.HoldsOnlyIds();
            Letters.NoteNamed();
        }
        else
        {
            return;
        }

        _pages.Store.DeleteDropped();
    }

    private async Task WritePagesAsync(WorkQueue work)
    {
        if (_pages.Store.GivesUpUnnamed(Silo.Clock.Now))
        {
            DoubtPages();
        }

        if (owner.MayPageLetters)
        {
            await Letters.TakeRecentAsync(work.Letters);
        }

        await Letters.WriteAsync(Silo.Clock.Now);
        await _pages.WriteAsync(work, Silo.Clock.Now);
    }

    private void DoubtPages()
    {
        _pages.DropAll();
        Letters.Doubt();
    }

    private void OnLostLetters(int count)
    {
        LogMissing(Silo.Log, count, Grain);
        Touch();
    }

    private WorkRecord RecordOf(WorkQueue work, long now)
    {
        var record = WorkRecord.From(work.SaveEnded());
        (record.Writer, record.Sequence, record.WrittenAt) = (Writer, ++_sequence, now);
        record.SlotRuns = [.. work.Slots.Line.Runs.SelectMany(run => new[] { run.First, run.Count })];
        record.LetterPages = Letters.Name();
        _pages.Fill(record, work);
        return record;
    }

    [LoggerMessage(24, LogLevel.Error, "Storage has lost or damaged {Count} items of work of {Bucket}. The queue continues without them")]
    private static partial void LogMissing(ILogger log, int count, GrainId bucket);

    [LoggerMessage(23, LogLevel.Warning, "Storage has lost writes: its work of {Bucket} is older than the last that was written. The owner restores it")]
    private static partial void LogOlder(ILogger log, GrainId bucket);

    [LoggerMessage(20, LogLevel.Warning, "Another activation has changed the stored work of {Bucket}, so this activation ends")]
    private static partial void LogConflict(ILogger log, Exception reason, GrainId bucket);
}
