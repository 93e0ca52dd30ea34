using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Throttle.Client;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Storage;

/// <summary>Reads and writes the record of one bucket, with its pages of ids. Operations must run one at a time.</summary>
internal sealed partial class BucketRecords(SiloContext context, IStoredBucket owner)
{
    /// <summary>The time for which a record outlives its last write and its content, because the clocks of silos differ.</summary>
    public const long ExpiryMarginTicks = TimeSpan.TicksPerMinute;

    private const string StateName = "bucket";
    private readonly RecordStore<BucketRecord> _record = new(context.Storage, StateName, owner.GrainId, IsSame);
    private readonly long _writer = RequestNote.NextCall();

    // The last write of earlier owners.
    private (long Sequence, long At) _inherited = (-1, 0);

    // Null for the many buckets that never had a page of ids.
    private IdPages? _pages;

    public string? Etag => _record.Etag;

    public bool HasRecord => _record.HasRecord;

    /// <inheritdoc cref="MovedBucket.Sequence"/>
    public long Sequence { get; private set; }

    /// <inheritdoc cref="MovedBucket.WrittenAt"/>
    public long WrittenAt { get; private set; }

    /// <inheritdoc cref="MovedBucket.Pages"/>
    public long[]? Pages => _pages?.All;

    /// <inheritdoc cref="IdPages.Deleting"/>
    public Task Deleting => _pages?.Deleting ?? Task.CompletedTask;

    /// <summary>Restores a bucket. It shares the object of an equal limit.</summary>
    public static Bucket Restore(LimitWire wire, LimiterSpec limit, byte[] state, IEnumerable<LedgerEntry>? paged = null)
    {
        var spec = wire.ToSpec();
        return SharedLimiter.Of(spec == limit ? limit : spec).Restore(state, paged);
    }

    /// <summary>Returns a state that every silo can read, and the whole one if that differs.</summary>
    public static (byte[] State, byte[]? Whole) ForEverySilo(ClusterFormat format, Bucket bucket, SavedBucket? saved = null)
    {
        var whole = saved?.Bytes ?? bucket.Save();
        var state = format.Has(ClusterFormat.Ledger) ? whole : bucket.SaveInFirstFormat(saved);
        return (state, state.AsSpan().SequenceEqual(whole) ? null : whole);
    }

    /// <summary>Continues with a record that another silo has read or written.</summary>
    public void Learn(MovedBucket moved)
    {
        _record.Learn(moved.Etag, moved.HasRecord);
        (Sequence, WrittenAt) = _inherited = (moved.Sequence, moved.WrittenAt);
        _pages = moved.Pages is null ? null : new(context, owner.GrainId);
        _pages?.Drop(moved.Pages);
    }

    /// <summary>Reads the record; null if there is none.</summary>
    public async Task<BucketRecord?> ReadAsync()
    {
        var record = await _record.ReadAsync();
        (Sequence, WrittenAt, _pages) = (record?.Sequence ?? 0, record?.WrittenAt ?? 0, null);
        _inherited = (Sequence, WrittenAt);
        return record;
    }

    /// <summary>Restores the bucket of the record that was just read; null if it holds none.</summary>
    public async ValueTask<Bucket?> RestoreAsync(BucketRecord? record, LimiterSpec limit)
    {
        if (record?.Limit is not { } wire || (record.WholeState ?? record.State) is not { } state)
        {
            return null;
        }

        _pages = record is { Pages: null, DroppedPages: null } ? null : new(context, owner.GrainId);
        return _pages is null ? Restore(wire, limit, state) : await _pages.ReadAsync(record, paged => Restore(wire, limit, state, paged));
    }

    /// <summary>Writes the owner's bucket with some more permits spent, or clears the record if <paramref name="ahead"/> is null.</summary>
    /// <exception cref="InconsistentStateException">Another activation has written the record.</exception>
    public async Task StoreAsync(long? ahead)
    {
        for (var isRestoring = false; ; isRestoring = true)
        {
            var writtenAt = WrittenAt;
            try
            {
                await _record.KnowAsync();
                await (ahead is { } permits ? WriteAsync(permits) : ClearAsync());
                _pages?.DeleteDropped();
                return;
            }
            catch (InconsistentStateException)
            {
                if (isRestoring || !await _record.AcceptOlderAsync(IsOlder, () => owner.IsInCluster))
                {
                    _record.Unlearn();
                    throw;
                }

                // A missing record of some age may simply have expired.
                if (HasRecord || context.Clock.Now - writtenAt < ExpiryMarginTicks)
                {
                    LogOlder(context.Log, owner.GrainId);
                }

                _pages?.Follow(null);
            }
        }
    }

    private static bool IsSame(BucketRecord? record, BucketRecord? attempted) => (record?.Writer, record?.Sequence) == (attempted?.Writer, attempted?.Sequence);

    /// <summary>A record that another activation has written since this one began is never older, whatever it was based on.</summary>
    private bool IsOlder(BucketRecord found) => found.Writer == _writer || (found.Sequence <= _inherited.Sequence && found.WrittenAt <= _inherited.At);

    private async Task WriteAsync(long ahead)
    {
        if (_pages is not null || (owner.Bucket?.Ids?.All.Count >= IdPages.PageSize && context.Format.Has(ClusterFormat.Ledger)))
        {
            await (_pages ??= new(context, owner.GrainId)).WriteAsync(owner.Bucket?.Ids);
        }

        // Only now: the bucket may have been replaced while the pages were written.
        var bucket = owner.Bucket ?? throw new InvalidOperationException("the grain no longer has the bucket");
        _pages?.Follow(bucket.Ids);
        var (spec, saved) = (bucket.Spec, bucket.SaveAhead(ahead, WrittenAt = context.Clock.Now, isPaged: _pages is not null));
        var (state, whole) = _pages is null ? ForEverySilo(context.Format, bucket, saved) : (saved.Bytes, null);
        var version = owner.BucketVersion;
        bucket.ReportStored(null);
        await _record.WriteAsync(new()
        {
            Limit = LimitWire.From(spec),
            State = state,
            WholeState = whole,
            Heard = owner.Heard,
            RulesVersion = version,
            WrittenAt = WrittenAt,
            Pages = _pages?.Live,
            DroppedPages = _pages?.Dropped,
            Writer = _writer,
            Sequence = ++Sequence,
        });

        // After a change of the limits or a purge, the record says nothing about the current bucket.
        if (ReferenceEquals(bucket, owner.Bucket) && bucket.Spec == spec && version == owner.BucketVersion)
        {
            bucket.ReportStored(saved);
        }
    }

    private async Task ClearAsync()
    {
        owner.Bucket?.ReportStored(null);
        await _record.ClearAsync();

        // No record will name the pages again, so this deletion must not be skipped.
        await Deleting;
        _pages?.Follow(null);
    }

    [LoggerMessage(11, LogLevel.Warning, "Storage has lost writes: its record of {Bucket} is older than the last one written. The owner restores it")]
    private static partial void LogOlder(ILogger log, GrainId bucket);
}
