using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;

namespace Throttle.Grains.Storage;

/// <summary>
/// Stores the ids of a bucket as a log, so that a write does not grow with their number. The bucket's record holds the latest changes, and names the
/// pages with earlier ones. A later entry replaces an earlier one with the same id. Use it only on the grain's scheduler.
/// </summary>
internal sealed partial class IdPages(SiloContext context, GrainId owner)
{
    /// <summary>The number of entries on a page, of 160 bytes each.</summary>
    public const int PageSize = 32;

    /// <summary>The start of the pages' state names.</summary>
    public const string Kind = "ids";

    private const int AtOnce = PageStore<IdPageRecord>.AtOnce;

    private readonly PageStore<IdPageRecord> _store = new(context, owner, Kind);
    private readonly Queue<(long Number, LedgerEntry[] Notes)> _pages = [];
    private RememberedIds? _ids;

    /// <inheritdoc cref="BucketRecord.Pages"/>
    public long[]? Live => PageNumbers.ToRuns(_pages.Select(page => page.Number));

    /// <inheritdoc cref="BucketRecord.DroppedPages"/>
    public long[]? Dropped => PageNumbers.ToRuns(_store.Dropped);

    /// <inheritdoc cref="MovedBucket.Pages"/>
    public long[]? All => PageNumbers.ToRuns(_pages.Select(page => page.Number).Concat(_store.Dropped));

    /// <inheritdoc cref="PageStore{TPage}.Deleting"/>
    public Task Deleting => _store.Deleting;

    /// <inheritdoc cref="PageStore{TPage}.Drop"/>
    public void Drop(long[]? runs) => _store.Drop(PageNumbers.FromRuns(runs));

    /// <summary>Reads the pages of a record, and restores the bucket from their entries.</summary>
    public async Task<Bucket> ReadAsync(BucketRecord record, Func<IEnumerable<LedgerEntry>, Bucket> restore)
    {
        Drop(record.DroppedPages);
        foreach (var numbers in PageNumbers.FromRuns(record.Pages).Chunk(AtOnce))
        {
            Array.ForEach(await Task.WhenAll(numbers.Select(async number => (number, await ReadAsync(number)))), _pages.Enqueue);
        }

        var bucket = restore(_pages.SelectMany(page => page.Notes));
        _ids = bucket.Ids;
        return bucket;
    }

    /// <summary>Continues with the present ids of the bucket. If they are not those of the pages, as after a reset, the log begins anew.</summary>
    public void Follow(RememberedIds? ids)
    {
        if (ids?.Unpaged is null || !ReferenceEquals(ids, _ids))
        {
            _store.Drop(_pages.Select(page => page.Number));
            _pages.Clear();
            _ids = ids;
            ids?.Unpaged = ids.All.ToDictionary(note => note.Id);
        }
    }

    /// <summary>Moves the changes to new pages, as far as they fill whole ones.</summary>
    public async Task WriteAsync(RememberedIds? ids)
    {
        var now = context.Clock.Now;
        if (_store.GivesUpUnnamed(now))
        {
            Follow(null);
        }

        Follow(ids);
        if (ids?.Unpaged is not { } unpaged)
        {
            return;
        }

        Compact(ids, unpaged);
        foreach (var some in unpaged.Values.ToArray().Chunk(PageSize).Where(notes => notes.Length == PageSize).Chunk(AtOnce))
        {
            var records = Array.ConvertAll(some, notes => new IdPageRecord { Notes = BucketFormat.WritePage(notes), WrittenAt = now });
            var numbers = await _store.WriteAsync(records, now);
            Array.ForEach([.. numbers.Zip(some)], _pages.Enqueue);
            foreach (var note in some.SelectMany(notes => notes).Where(note => ReferenceEquals(unpaged[note.Id], note)))
            {
                unpaged.Remove(note.Id);
            }
        }
    }

    /// <inheritdoc cref="PageStore{TPage}.DeleteDropped"/>
    public void DeleteDropped() => _store.DeleteDropped();

    /// <summary>
    /// Drops pages from the start of the log, so that no older entry outlives a newer one. While most of the log is outdated, each write also
    /// moves the remaining entries of one page to its end.
    /// </summary>
    private void Compact(RememberedIds ids, Dictionary<Guid, LedgerEntry> unpaged)
    {
        var mayMove = (_pages.Count - 2) * PageSize > 3 * ids.All.Count;
        while (_pages.TryPeek(out var oldest) && Array.FindAll(oldest.Notes, ids.IsPresent) is var live && (live.Length == 0 || mayMove))
        {
            mayMove &= live.Length == 0;
            Array.ForEach(live, note => unpaged[note.Id] = note);
            _store.Drop([_pages.Dequeue().Number]);
        }
    }

    private async Task<LedgerEntry[]> ReadAsync(long number)
    {
        if (await _store.ReadAsync(number) is { Notes: { } bytes })
        {
            return BucketFormat.ReadPage(bytes);
        }

        LogMissing(context.Log, owner, PageSize);
        return [];
    }

    [LoggerMessage(12, LogLevel.Error, "Storage has lost a page of ids of {Bucket}. The bucket continues, but up to {Count} ids can take effect again")]
    private static partial void LogMissing(ILogger log, GrainId bucket, int count);
}
