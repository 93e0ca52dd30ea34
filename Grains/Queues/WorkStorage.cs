using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Throttle.Core.Failures;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Stores one queue as a single record, which is always written as a whole. The next write serves all callers that arrive during a write.
/// Use it only on the grain's scheduler.
/// </summary>
internal sealed partial class WorkStorage(SiloContext context, IStoredWork owner)
{
    private const string StateName = "work";
    private readonly RecordStore<WorkRecord> _record = new(
        context.Storage, StateName, owner.GrainId, (record, attempted) => record?.Stamp == attempted?.Stamp);

    private TaskCompletionSource<Failure?>? _next;
    private bool _isBusy;
    private bool _isDirty;
    private bool _isClearing;

    // Whether the record holds only the ids of finished work, so that the sweep may delete it.
    private bool _mayExpire;

    /// <summary>Whether storage holds the current state of the queue.</summary>
    public bool IsSaved => !_isDirty && !_isBusy && !_isClearing;

    /// <summary>Records that the queue has changed.</summary>
    public void Touch() => _isDirty = true;

    /// <summary>Waits for the current operation, and reads the record; null if there is none. A pending clear is cancelled.</summary>
    public async Task<WorkRecord?> ReadAsync()
    {
        while (_isBusy)
        {
            await SaveAsync();
        }

        _isClearing = false;
        var record = await _record.ReadAsync();
        _mayExpire = record is { Items: [], Failed: [] };
        return record;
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
        var wasDirty = false;
        try
        {
            await _record.KnowAsync();
            (wasDirty, _isDirty) = (_isDirty, false);
            if (_isClearing || owner.Work?.IsEmpty(context.Clock.Now) == true)
            {
                await _record.ClearAsync();
                _isClearing = false;
            }
            else if (owner.Work is not { } work)
            {
                // This activation has dropped the queue after a conflict. The record belongs to another one.
                _isDirty = true;
                return Failure.Of(FailureReason.Storage);
            }
            else if (wasDirty)
            {
                await WriteAsync(WorkRecord.From(work.Save()));
            }

            return null;
        }
        catch (InconsistentStateException e)
        {
            LogConflict(context.Log, e, owner.GrainId);
            _isDirty |= wasDirty;
            _record.Unlearn();
            owner.Forget(this);
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
        catch (Exception e)
        {
            _isDirty |= wasDirty;
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
    }

    private async Task WriteAsync(WorkRecord record)
    {
        try
        {
            await _record.WriteAsync(record);
        }
        catch (InconsistentStateException) when (_mayExpire)
        {
            if (await _record.ReadAsync() is not null)
            {
                throw;
            }

            await _record.WriteAsync(record);
        }

        _mayExpire = record is { Items: [], Failed: [] };
    }

    [LoggerMessage(20, LogLevel.Warning, "Another activation has changed the stored work of {Bucket}, so this activation ends")]
    private static partial void LogConflict(ILogger log, Exception reason, GrainId bucket);
}
