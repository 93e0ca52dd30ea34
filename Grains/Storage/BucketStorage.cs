using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Time;

namespace Throttle.Grains.Storage;

/// <summary>
/// Stores one bucket. A write reserves permits in storage before the bucket grants them. The next write serves all callers that arrive
/// during a write. Operations run one at a time. Use it only on the grain's scheduler.
/// </summary>
/// <remarks>
/// This class replaces Orleans' own persistent state, which costs memory in every activation, although most buckets are not persisted.
/// </remarks>
internal sealed partial class BucketStorage(SiloContext context, IStoredBucket owner)
{
    private WriteAhead _ahead;
    private Commit? _next;
    private Commit? _writing;
    private TaskCompletionSource<Failure?>? _flush;
    private TaskCompletionSource<Failure?>? _clear;
    private bool _isBusy;

    /// <summary>The records in storage.</summary>
    public BucketRecords Records { get; } = new(context, owner);

    /// <summary>Whether an operation is running. It may read the bucket between two calls of the grain.</summary>
    public bool IsBusy => _isBusy;

    /// <summary>Whether the bucket has changed since the last write of its exact state.</summary>
    public bool IsDirty { get; private set; }

    /// <summary>The instant at which the bucket last changed.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>
    /// The instant at which to write the exact state if nothing changes before; <see cref="Ticks.Never"/> if it is written, or about to be.
    /// </summary>
    public long FlushAt => IsDirty && _flush is null ? Ticks.Add(ChangedAt, context.Options.FlushInterval.Ticks) : Ticks.Never;

    /// <summary>Records that the bucket has changed.</summary>
    public void Touch(long now) => (IsDirty, ChangedAt) = (true, now);

    /// <summary>Records that the bucket has granted permits.</summary>
    public void Touch(long now, long permits)
    {
        Touch(now);
        _ahead.Count(permits, now, context.Options);
    }

    /// <summary>
    /// Whether storage covers the permits that the bucket has granted. During a write the answer is always false, because storage may hold
    /// either the old or the new record.
    /// </summary>
    public bool IsDurable(Bucket bucket, long now) => !_isBusy && bucket.IsDurable(now);

    /// <summary>Whether a change may be answered without a write.</summary>
    public bool Covers(PendingChange change, Bucket bucket, long now) => change.Effect switch
    {
        OpEffect.SaveExactlyFirst => false,
        OpEffect.SaveFirst => !_isBusy && (change.IsPlain ? bucket.IsDurable(now) : bucket.IsStoredClosely(now)),
        _ => true,
    };

    /// <summary>Waits for the current operation, and reads the record; null if there is none.</summary>
    public async Task<BucketRecord?> ReadAsync()
    {
        while (_isBusy)
        {
            await FlushAsync();
        }

        return await Records.ReadAsync();
    }

    /// <summary>Waits until storage covers changes. If the write fails, the bucket takes them back.</summary>
    /// <param name="changes">The changes; none to store the permits that the bucket has granted, without taking any back.</param>
    /// <param name="cancellationToken">Ends the wait. As after a wait that takes too long, plain requests are then taken back in any case.</param>
    /// <returns>The reason for a failure, or null.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<Failure?> CommitAsync(PendingChange[] changes, CancellationToken cancellationToken)
    {
        var commit = _next ??= new();
        commit.Changes.AddRange(changes);
        commit.IsAhead |= changes.Length == 0 || Array.Exists(changes, change => change.IsPlain);
        Pump();
        var isConfirmed = false;
        try
        {
            var error = await commit.Ended.Task.InTimeAsync(context, cancellationToken);
            isConfirmed = error is null;
            owner.Count(changes.Where(change => isConfirmed && change.IsPlain));
            return error;
        }
        finally
        {
            if (!isConfirmed)
            {
                GiveUp(commit, Array.FindAll(changes, change => change.IsPlain));
            }
        }
    }

    /// <summary>Writes the exact state if it has changed, or clears the record if the bucket is full again.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> FlushAsync()
    {
        var flush = _flush ??= NewSource();
        Pump();
        return flush.Task;
    }

    /// <summary>Clears the record.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> ClearAsync()
    {
        var clear = _clear ??= NewSource();
        Pump();
        return clear.Task;
    }

    /// <summary>Keeps the record after all, by cancelling a clear that has not started.</summary>
    public void KeepRecord()
    {
        _clear?.SetResult(null);
        _clear = null;
    }

    /// <summary>Records that a purge has ended the state which the unanswered changes belong to.</summary>
    public void DisownChanges()
    {
        _writing?.Changes.ForEach(change => change.IsPurged = true);
        _next?.Changes.ForEach(change => change.IsPurged = true);
    }

    private static TaskCompletionSource<Failure?> NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void GiveUp(Commit commit, PendingChange[] takes)
    {
        Array.ForEach(takes, take => take.IsAbandoned = true);

        // After a failed write, End has already given the permits back.
        if (commit.Ended.Task is { IsCompleted: true, Result: null })
        {
            UndoStored(takes);
        }
    }

    private void Pump()
    {
        if (!_isBusy)
        {
            PumpAsync().Ignore();
        }
    }

    private async Task PumpAsync()
    {
        _isBusy = true;
        owner.TakeBack();
        try
        {
            while (true)
            {
                if (_next is { } commit)
                {
                    (_next, _writing) = (null, commit);
                    End(commit, await TryAsync(() => WriteAsync(commit)));
                    _writing = null;
                }
                else if (_clear is { } clear)
                {
                    _clear = null;
                    clear.SetResult(await TryAsync(ClearNowAsync));
                }
                else if (_flush is { } flush)
                {
                    _flush = null;
                    flush.SetResult(await TryAsync(FlushNowAsync));
                }
                else
                {
                    return;
                }
            }
        }
        finally
        {
            _isBusy = false;
        }
    }

    private void End(Commit commit, Failure? error)
    {
        if (error is null)
        {
            UndoStored([.. commit.Changes.Where(change => change.IsAbandoned)]);
            owner.Count(commit.Changes.Where(change => !change.IsPlain));
        }
        else
        {
            // Later callers may have been answered from a change that is now undone, such as a credit.
            if (_next is { } later && commit.Changes.Exists(change => change.IsReliedOn))
            {
                _next = null;
                End(later, error);
            }

            Undo(commit.Changes);
            owner.Count(commit.Changes.Where(change => change.Stays));
        }

        commit.Ended.SetResult(error);
    }

    /// <summary>Takes back changes that storage already holds, and corrects the record.</summary>
    private void UndoStored(PendingChange[] changes)
    {
        if (changes.Length > 0 && owner.Bucket is not null)
        {
            Undo(changes);
            FlushAsync().Ignore();
        }
    }

    private void Undo(IEnumerable<PendingChange> changes)
    {
        if (owner.Bucket is { } bucket)
        {
            // The newest first, so that reservations are taken back exactly.
            var now = context.Clock.Now;
            foreach (var change in changes.Where(change => !change.IsPurged).Reverse())
            {
                change.Undo(bucket, now);
            }

            owner.Touch();
        }
    }

    private async Task WriteAsync(Commit commit)
    {
        var (bucket, now) = (owner.Bucket ?? throw new InvalidOperationException("the grain no longer has the bucket"), context.Clock.Now);
        var isExact = commit.Changes.Exists(change => change.Effect == OpEffect.SaveExactlyFirst);

        // The write before this one may already cover these changes.
        if (isExact || !bucket.IsStoredClosely(now))
        {
            IsDirty = true;
            await (commit.IsAhead && !isExact && _ahead.PermitsFor(bucket, now, context.Options) is > 0 and var ahead ? Records.StoreAsync(ahead) : FlushNowAsync());
        }
    }

    private async Task FlushNowAsync()
    {
        // Without a bucket nothing is left to write, and the timer must not ask again at once.
        (var wasDirty, IsDirty) = (IsDirty, false);
        if (owner.Bucket is not { } bucket)
        {
            return;
        }

        try
        {
            if (bucket.IsFresh(context.Clock.Now))
            {
                await ClearNowAsync();
            }
            else if (wasDirty)
            {
                await Records.StoreAsync(ahead: 0);
            }
        }
        catch
        {
            IsDirty |= wasDirty;
            throw;
        }
    }

    private Task ClearNowAsync() => Records.StoreAsync(ahead: null);

    /// <returns>The reason for a failure, or null.</returns>
    private async Task<Failure?> TryAsync(Func<Task> operation)
    {
        try
        {
            await operation();
            return null;
        }
        catch (InconsistentStateException e)
        {
            LogConflict(context.Log, e, owner.GrainId);
            owner.Forget(this);
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
        catch (Exception e)
        {
            return context.Failures.Tell(FailureReason.Storage, owner.GrainId.ToString(), e);
        }
    }

    [LoggerMessage(10, LogLevel.Warning, "Another activation has changed the stored record of {Bucket}, so this activation ends. Its waiting callers receive a failure")]
    private static partial void LogConflict(ILogger log, Exception reason, GrainId bucket);

    /// <summary>Callers whose changes the next write covers: all of them, or none if it fails.</summary>
    private sealed class Commit
    {
        public List<PendingChange> Changes { get; } = [];

        /// <summary>Whether reserving permits would spare later callers a write. Each request with an id needs its own.</summary>
        public bool IsAhead { get; set; }

        public TaskCompletionSource<Failure?> Ended { get; } = NewSource();
    }
}
