using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Storage;

/// <summary>
/// Stores one bucket as a record with its pages of ids. A write can reserve more permits than the bucket has granted, so that the next grants need
/// none. The exact state follows when the bucket has not changed for a while.
/// </summary>
internal sealed partial class BucketStorage(SiloContext silo, GrainId grain, IStoredBucket owner) : RecordWriter<BucketRecord>(
    silo, grain, "bucket", (record, attempted) => (record?.Writer, record?.Sequence) == (attempted?.Writer, attempted?.Sequence))
{
    /// <summary>The time for which a record outlives its last write and its content, because the clocks of silos differ.</summary>
    public const long ExpiryMarginTicks = TimeSpan.TicksPerMinute;

    // All buckets of a rule share their limit, and converting it costs more than the rest of a record.
    private static readonly ConditionalWeakTable<LimiterSpec, LimitWire> Wires = [];

    // The changes that wait for a write, the oldest first. The running write covers the first ones.
    private List<PendingChange> _changes = [];
    private int _writtenChanges;
    private Wanted _wanted;
    private WriteAhead _ahead;
    private long _changedAt;

    // The last write of this activation, the one before it, and the last one of earlier activations.
    private (long Sequence, long At) _last;
    private long _previousAt;
    private (long Sequence, long At) _inherited = (-1, 0);

    // A lost silo whose write has failed may still take a request out of the record. So a repeat needs a write, which stops that silo's.
    private bool _mustClaim;

    // The instant at which the record's window is full again.
    private long _freshAt;

    // Null for the many buckets that never had a page of ids.
    private IdPages? _pages;

    /// <summary>The work of the next write, apart from the changes. A later value includes the earlier ones.</summary>
    private enum Wanted : byte
    {
        Nothing,
        Flush,
        Clear,
    }

    /// <summary>Whether the bucket has changed since the last write of its exact state.</summary>
    public bool IsDirty { get; private set; }

    /// <summary>Whether a read has shown what storage holds.</summary>
    public bool HasRead => _inherited.Sequence >= 0;

    /// <summary>Whether storage had a record at the last read or write.</summary>
    public bool HasRecord => Record.HasRecord;

    /// <summary>Whether the last write has failed.</summary>
    public bool IsFailing { get; private set; }

    /// <summary>The instant at which to write the exact state if nothing changes before; <see cref="Ticks.Never"/> during a write.</summary>
    public long FlushAt => IsDirty && !IsBusy ? Ticks.Add(_changedAt, Silo.Options.FlushInterval.Ticks) : Ticks.Never;

    protected override bool IsInCluster => owner.IsInCluster;

    // Storage can take a while to accept a write, and direct calls must not wait for that.
    protected override bool IsDeferred => owner.IsInTurn;

    /// <summary>Returns one object for each limit, so a message holds it once for all buckets that share it.</summary>
    public static LimitWire WireOf(LimiterSpec limit) => Wires.GetValue(limit, LimitWire.From);

    /// <summary>Restores a bucket. It shares the object of an equal limit.</summary>
    public static Bucket Restore(LimitWire wire, LimiterSpec limit, byte[] state, IEnumerable<LedgerEntry>? paged = null)
    {
        var own = WireOf(limit);
        var isOwn = wire.Algorithm == own.Algorithm && wire.Numbers.AsSpan().SequenceEqual(own.Numbers) && wire.Texts.AsSpan().SequenceEqual(own.Texts);
        var spec = isOwn ? limit : wire.ToSpec();
        return SharedLimiter.Of(spec == limit ? limit : spec).Restore(state, paged);
    }

    /// <summary>Records that the bucket has changed, and how many permits it has granted by that.</summary>
    public void Touch(long now, long granted = 0)
    {
        (IsDirty, _changedAt) = (true, now);
        if (granted > 0)
        {
            _ahead.Count(granted, now, Silo.Options);
        }
    }

    /// <summary>
    /// Whether storage covers the permits that the bucket has granted. During a write the answer is always false, because storage may hold
    /// either the old or the new record.
    /// </summary>
    public bool IsDurable(Bucket bucket, long now) => !IsBusy && bucket.IsDurable(now);

    /// <summary>Whether <see cref="FlushAsync"/> has nothing to do.</summary>
    public bool IsExact(Bucket bucket, long now) => !IsBusy && !IsDirty && !(Record.HasRecord && NeedsNoRecord(bucket, now));

    /// <summary>
    /// Returns the ticks until the owner may delete the record of a window; 0 for other records, and if a sweep deletes them.
    /// </summary>
    public long TimeToKeepWindow(Bucket bucket, long now) =>
        HasWindow(bucket) && !owner.IsStoreSwept ? Math.Max(0, Ticks.Add(_freshAt, ExpiryMarginTicks) - now) : 0;

    /// <summary>Records changes, and requests a write unless storage covers them already.</summary>
    /// <returns>The write; null if none is needed.</returns>
    public Task<Failure?>? RequestWriteFor(List<PendingChange> changes, Bucket bucket)
    {
        var (isCovered, now) = (true, Silo.Clock.Now);
        foreach (var change in changes)
        {
            if (change.IsGrant ? change.Granted > 0 : change.Effect != OpEffect.None)
            {
                Touch(now, change.Granted);
            }

            isCovered &= change.Effect switch
            {
                OpEffect.SaveExactlyFirst => false,
                OpEffect.SaveFirst => !IsBusy && (change.IsGrant ? bucket.IsDurable(now) : IsSafelyStored(bucket, now)),
                _ => true,
            };
        }

        if (isCovered)
        {
            FlushEndedLeases(changes, bucket);
            return null;
        }

        _changes.AddRange(changes);
        return RequestAsync();
    }

    /// <summary>Writes the exact state if it has changed, or clears a record that is no longer needed.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> FlushAsync()
    {
        _wanted = _wanted == Wanted.Clear ? Wanted.Clear : Wanted.Flush;
        return RequestAsync();
    }

    /// <summary>Clears the record.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> ClearAsync()
    {
        _wanted = Wanted.Clear;
        return RequestAsync();
    }

    /// <summary>Keeps the record after all, by cancelling a clear that has not started.</summary>
    public void KeepRecord() => _wanted = _wanted == Wanted.Clear ? Wanted.Flush : _wanted;

    /// <summary>Records that a purge has ended the state which the unanswered changes belong to.</summary>
    public void DisownChanges() => _changes.ForEach(change => change.IsPurged = true);

    /// <summary>Waits for the current write, and reads the record; null if there is none. <see cref="RestoreAsync"/> must follow before any write.</summary>
    public Task<BucketRecord?> ReadAsync()
    {
        return IsBusy ? AfterWriteAsync() : Record.ReadAsync();

        async Task<BucketRecord?> AfterWriteAsync()
        {
            await IdleAsync();
            return await Record.ReadAsync();
        }
    }

    /// <summary>Continues with a record that was read, and restores its bucket; null if it holds none.</summary>
    /// <param name="record">The record, or null.</param>
    /// <param name="limit">The present limit of the key; null to restore no bucket.</param>
    public async ValueTask<Bucket?> RestoreAsync(BucketRecord? record, LimiterSpec? limit)
    {
        _last = _inherited = (record?.Sequence ?? 0, record?.WrittenAt ?? 0);
        _mustClaim = owner.MayHaveSecondOwnerAfter(Silo.Clock.Now);
        _pages = null;
        if (limit is null || record?.Limit is not { } wire || record.Packed is not { } state)
        {
            return null;
        }

        var isWhole = record is { Pages: null, DroppedPages: null };
        var bucket = isWhole ? Restore(wire, limit, state) : await ReadPagesAsync(record, limit, state);
        NoteFreshAt(bucket, record.WrittenAt);
        return bucket;
    }

    /// <summary>Deletes the record and its pages. The bucket must have left memory.</summary>
    /// <exception cref="FailureException">Storage has failed.</exception>
    public async Task EraseAsync()
    {
        DisownChanges();
        await RestoreAsync(await ReadAsync(), KeyLimit.None);
        if ((await ClearAsync() ?? await WaitForDeletionsAsync()) is { } error)
        {
            throw new FailureException(error);
        }
    }

    /// <summary>Waits until dropped pages are deleted.</summary>
    /// <returns>Null, because a later write or the sweep deletes a page that is left.</returns>
    public async Task<Failure?> WaitForDeletionsAsync()
    {
        await (_pages?.Deleting ?? Task.CompletedTask);
        return null;
    }

    /// <summary>Returns the facts of the record, for the next owner.</summary>
    public RecordFacts Describe(Bucket bucket, long now) =>
        new(Record.Etag, Record.HasRecord, IsDurable(bucket, now), _pages?.All, _last.Sequence, _last.At);

    /// <summary>Continues with a record that an earlier owner has read or written.</summary>
    public void Learn(RecordFacts record)
    {
        Record.Learn(record.Etag, record.Exists);
        _last = _inherited = (record.Sequence, record.WrittenAt);

        // The earlier owner may have read the record at any time since its write.
        _mustClaim = record.Exists && owner.MayHaveSecondOwnerAfter(record.WrittenAt);
        _pages = record.Pages is null ? null : new(Silo, Grain);
        _pages?.Drop(record.Pages);
        NoteFreshAt(owner.Bucket, Silo.Clock.Now);
        if (!record.CoversGrants)
        {
            Touch(Silo.Clock.Now);
        }
    }

    protected override Task WriteAsync()
    {
        (var wanted, var now, _wanted, _writtenChanges, _previousAt) = (_wanted, Silo.Clock.Now, Wanted.Nothing, _changes.Count, _last.At);
        if (wanted == Wanted.Clear)
        {
            return StoreAsync(ClearRecordAsync);
        }

        if (owner.Bucket is not { } bucket)
        {
            // Nothing is left to write, so the timer must not ask again.
            IsDirty = false;
            return _changes.Count > 0 ? throw NoBucket() : Task.CompletedTask;
        }

        // The write before this one may already cover the changes.
        var isExact = _changes.Exists(change => change.Effect == OpEffect.SaveExactlyFirst);
        var mustWrite = isExact || (_changes.Count > 0 && !IsSafelyStored(bucket, now));
        if (!mustWrite && wanted == Wanted.Nothing)
        {
            return Task.CompletedTask;
        }

        // Each request with an id needs its own write, so only plain requests gain from reserved permits.
        var mayReserve = !isExact && !owner.IsBrief && wanted == Wanted.Nothing && _changes.Exists(change => change.IsGrant);
        var ahead = mayReserve ? _ahead.PermitsFor(bucket, now, Silo.Options) : 0;
        (mustWrite, IsDirty) = (mustWrite || IsDirty, ahead > 0);
        if (ahead == 0 && NeedsNoRecord(bucket, now))
        {
            return StoreAsync(ClearRecordAsync);
        }

        return mustWrite ? StoreAsync(() => WriteRecordAsync(ahead)) : Task.CompletedTask;
    }

    protected override void OnWriteEnded(Failure? error)
    {
        IsFailing = error is not null;
        if (IsFailing)
        {
            Touch(Silo.Clock.Now);
        }

        // Later callers may have been answered from a change that is now undone, such as a credit. They fail, too.
        var ended = _changes;
        var count = IsFailing && ended.Take(_writtenChanges).Any(change => change.HasUndo) ? ended.Count : _writtenChanges;
        _changes = ended[count..];
        ended.RemoveRange(count, _changes.Count);
        owner.OnWriteEnded(ended, error);
    }

    /// <summary>A record that another activation has written since this one began is never older, whatever it was based on.</summary>
    protected override bool IsOlder(BucketRecord found) =>
        found.Writer == Writer || (found.Sequence <= _inherited.Sequence && found.WrittenAt <= _inherited.At);

    protected override void OnLostWrites()
    {
        // A missing record of some age may simply have expired.
        if (Record.HasRecord || Silo.Clock.Now - _previousAt < ExpiryMarginTicks)
        {
            LogOlder(Silo.Log, Grain);
        }

        _pages?.Follow(null);
    }

    protected override void OnConflict(Exception reason)
    {
        LogConflict(Silo.Log, reason, Grain);
        owner.OnConflict();
    }

    private bool IsSafelyStored(Bucket bucket, long now) => !_mustClaim && bucket.IsStoredClosely(now);

    /// <summary>Writes the end of a lease at once, so that a crash does not restore the lease. Its holder does not wait.</summary>
    private void FlushEndedLeases(List<PendingChange> changes, Bucket bucket)
    {
        if (bucket.IsLeased && changes.Exists(static change => change.Effect == OpEffect.SaveLater))
        {
            FlushAsync().Ignore();
        }
    }

    /// <summary>
    /// The record of a window stays for its margin. Without the record, a clock that is behind would grant the window again.
    /// </summary>
    private bool NeedsNoRecord(Bucket bucket, long now)
    {
        var isLeftToSweep = HasWindow(bucket) && owner.IsStoreSwept;
        return !isLeftToSweep && TimeToKeepWindow(bucket, now) == 0 && bucket.IsFresh(now);
    }

    private bool HasWindow(Bucket bucket) => Record.HasRecord && IsWindow(bucket);

    private static bool IsWindow(Bucket bucket) => bucket.Spec is FixedWindowSpec or SlidingWindowSpec;

    private void NoteFreshAt(Bucket? bucket, long at)
    {
        var ticks = bucket is not null && IsWindow(bucket) ? bucket.FreshAfter(at) : 0;
        _freshAt = Ticks.Add(at, ticks);
    }

    private static InvalidOperationException NoBucket() => new("the grain no longer has the bucket");

    private async ValueTask<Bucket?> ReadPagesAsync(BucketRecord record, LimiterSpec limit, byte[] state) =>
        await (_pages = new(Silo, Grain)).ReadAsync(record, paged => Restore(record.Limit!, limit, state, paged));

    private async Task WriteRecordAsync(long ahead)
    {
        if (_pages is not null || owner.Bucket?.Ids?.All.Count >= IdPages.PageSize)
        {
            await (_pages ??= new(Silo, Grain)).WriteAsync(owner.Bucket?.Ids);
        }

        // Only now: the bucket may have been replaced while the pages were written.
        var bucket = owner.Bucket ?? throw NoBucket();
        _pages?.Follow(bucket.Ids);
        _last = (_last.Sequence + 1, Silo.Clock.Now);
        NoteFreshAt(bucket, _last.At);
        var (spec, version, saved) = (bucket.Spec, owner.BucketVersion, bucket.SaveAhead(ahead, _last.At, isPaged: _pages is not null));
        bucket.ReportStored(null);
        await Record.WriteAsync(new()
        {
            Limit = WireOf(spec),
            State = saved.Bytes,
            Use = bucket.SaveLog(saved.Ahead, _last.At),
            Booked = saved.Booked,
            Heard = owner.Heard,
            Plan = owner.Plan,
            RulesVersion = version,
            OverridesBefore = owner.OverridesAt + 1,
            WrittenAt = _last.At,
            Pages = _pages?.Live,
            DroppedPages = _pages?.Dropped,
            Writer = Writer,
            Sequence = _last.Sequence,
        });
        _mustClaim = false;

        // After a change of the limits or a purge, the record says nothing about the current bucket.
        if (ReferenceEquals(bucket, owner.Bucket) && bucket.Spec == spec && version == owner.BucketVersion)
        {
            bucket.ReportStored(saved);
        }

        _pages?.DeleteDropped();
    }

    private async Task ClearRecordAsync()
    {
        owner.Bucket?.ReportStored(null);
        await Record.ClearAsync();

        // No record will name the pages again, so this deletion must not be skipped.
        await WaitForDeletionsAsync();
        _pages?.Follow(null);
        _pages?.DeleteDropped();
    }

    [LoggerMessage(10, LogLevel.Warning, "Another activation has changed the stored record of {Bucket}, so this activation ends. Its waiting callers receive a failure")]
    private static partial void LogConflict(ILogger log, Exception reason, GrainId bucket);

    [LoggerMessage(
        11, LogLevel.Warning, "Storage has lost writes, or finished one after the bucket moved: its record of {Bucket} is outdated. The owner restores it")]
    private static partial void LogOlder(ILogger log, GrainId bucket);
}
