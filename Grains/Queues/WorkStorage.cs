using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Throttle.Client;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Stores one queue as a record with its <see cref="WorkPages"/>. The next write serves all callers that arrive during a write.
/// Use it only on the grain's scheduler.
/// </summary>
internal sealed partial class WorkStorage(SiloContext context, IStoredWork owner)
{
    private const string StateName = "work";
    private readonly RecordStore<WorkRecord> _record = new(
        context.Storage, StateName, owner.GrainId, (record, attempted) => record?.Stamp == attempted?.Stamp);

    private readonly WorkPages _pages = new(context, owner.GrainId);
    private readonly long _writer = RequestNote.NextCall();
    private TaskCompletionSource<Failure?>? _next;
    private bool _isBusy;
    private bool _isDirty;
    private bool _isClearing;

    // The record that this activation began with, and the instant at which it read it.
    private (Guid? Stamp, long Sequence, long WrittenAt, long ReadAt) _inherited;
    private long _sequence;

    // Whether the record holds only the ids of finished work, so that the sweep may delete it.
    private bool _mayExpire;

    /// <summary>Whether storage holds the current state of the queue.</summary>
    public bool IsSaved => !_isDirty && !_isBusy && !_isClearing;

    /// <summary>Records that the queue has changed.</summary>
    public void Touch() => _isDirty = true;

    /// <summary>Waits until dropped pages are deleted.</summary>
    /// <returns>A failure if one is left, or null.</returns>
    public async Task<Failure?> DeletedAsync()
    {
        await _pages.Store.Deleting;
        return _pages.Store.Dropped.Count == 0 ? null : Failure.Of(FailureReason.Storage);
    }

    /// <summary>Waits for the current operation, and reads the queue; null if there is none. A pending clear is cancelled.</summary>
    public async Task<SavedWork?> ReadAsync()
    {
        while (_isBusy)
        {
            await SaveAsync();
        }

        _isClearing = false;
        var record = await _record.ReadAsync();
        (_mayExpire, _sequence) = (record is { Items: [], Failed: [] }, record?.Sequence ?? 0);
        _inherited = (record?.Stamp, _sequence, record?.WrittenAt ?? 0, context.Clock.Now);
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
            if ((await _record.ReadAsync())?.Stamp != record.Stamp)
            {
                throw new IOException("The record has changed.");
            }

            LogMissing(context.Log, missing, owner.GrainId);
        }

        return record.ToSaved(paged);
    }

    /// <summary>Writes the queue if it has changed, or clears its record if the queue is empty.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> SaveAsync()
    {
        if (IsSaved)
        {
            return Task.FromResult<Failure?>(null);
        }

        var next = _next ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_isBusy)
        {
            PumpAsync().Ignore();
        }

        return next.Task;
    }

    /// <summary>Clears the record, whatever the queue holds.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> ClearAsync()
    {
        _isClearing = true;
        return SaveAsync();
    }

    private async Task PumpAsync()
    {
        _isBusy = true;
        try
        {
            while (_next is { } next)
            {
                _next = null;
                next.SetResult(await TryAsync());
            }
        }
        finally
        {
            _isBusy = false;
        }
    }

    private async Task<Failure?> TryAsync()
    {
        try
        {
            // Without a queue, this activation has dropped it after a conflict. The record then belongs to another one.
            return !_isClearing && owner.Work is null ? Failure.Of(FailureReason.Storage) : await StoreAsync();
        }
        catch (InconsistentStateException e)
        {
            LogConflict(context.Log, e, owner.GrainId);
            _isDirty = true;
            _record.Unlearn();
            owner.Forget(this);
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
        catch (Exception e)
        {
            _isDirty = true;
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
    }

    /// <summary>Writes or clears the record. If the store has lost writes, the queue in memory replaces the older record.</summary>
    private async Task<Failure?> StoreAsync()
    {
        for (var isRestoring = false; ; isRestoring = true)
        {
            try
            {
                await _record.KnowAsync();
                return await WriteAsync();
            }
            catch (InconsistentStateException)
            {
                if (isRestoring || !await _record.AcceptOlderAsync(IsOlder, () => owner.IsInCluster))
                {
                    throw;
                }

                if (_record.HasRecord || !_mayExpire)
                {
                    LogOlder(context.Log, owner.GrainId);
                }

                // The pages may be lost, too.
                _pages.DropAll();
                _isDirty = true;
                owner.DoubtListing();
            }
        }
    }

    private async Task<Failure?> WriteAsync()
    {
        var isPaged = context.Format.Has(ClusterFormat.RequestLife);
        if (isPaged && _isDirty && !_isClearing && owner.Work is { } paged)
        {
            await _pages.WriteAsync(paged, context.Clock.Now);
        }

        while (!_isClearing && !owner.IsListed)
        {
            await owner.ListAsync();
        }

        var now = context.Clock.Now;
        (var wasDirty, _isDirty) = (_isDirty, false);
        if (_isClearing || owner.Work?.IsEmpty(now) == true)
        {
            _pages.DropAll();
            await _record.ClearAsync();
            _isClearing = false;
        }
        else if (owner.Work is not { } work)
        {
            _isDirty = true;
            return Failure.Of(FailureReason.Storage);
        }
        else if (wasDirty)
        {
            var record = RecordOf(work, isPaged, now);
            await _record.WriteAsync(record);
            _mayExpire = record is { Items: [], Failed: [] };
        }
        else
        {
            return null;
        }

        _pages.Store.DeleteDropped();
        return null;
    }

    /// <summary>Returns the next record. Unless it is paged, it has the form that version 0.2.0 reads.</summary>
    private WorkRecord RecordOf(WorkQueue work, bool isPaged, long now)
    {
        var record = WorkRecord.From(isPaged ? work.SaveEnded() : work.Save());
        (record.Writer, record.Sequence, record.WrittenAt) = (_writer, ++_sequence, now);
        if (isPaged)
        {
            record.SlotRuns = [.. work.SlotRuns.SelectMany(run => new[] { run.First, run.Count })];
            _pages.Fill(record, work);
        }
        else
        {
            _pages.DropAll();
        }

        return record;
    }

    /// <summary>
    /// Whether a record is this activation's, or was written before it began. That may be long before, if the store has lost the record's
    /// deletion. A record of version 0.2.0 has no sequence, so only its stamp tells.
    /// </summary>
    private bool IsOlder(WorkRecord found) => found.Writer == 0
        ? found.Stamp == _inherited.Stamp
        : found.Writer == _writer
            || (found.Sequence <= _inherited.Sequence && found.WrittenAt <= _inherited.WrittenAt)
            || found.WrittenAt < _inherited.ReadAt - BucketRecords.ExpiryMarginTicks;

    [LoggerMessage(24, LogLevel.Error, "Storage has lost or damaged {Count} items of work of {Bucket}. The queue continues without them")]
    private static partial void LogMissing(ILogger log, int count, GrainId bucket);

    [LoggerMessage(23, LogLevel.Warning, "Storage has lost writes: its work of {Bucket} is older than the last that was written. The owner restores it")]
    private static partial void LogOlder(ILogger log, GrainId bucket);

    [LoggerMessage(20, LogLevel.Warning, "Another activation has changed the stored work of {Bucket}, so this activation ends")]
    private static partial void LogConflict(ILogger log, Exception reason, GrainId bucket);
}
