using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;

namespace Throttle.Grains.Storage;

/// <summary>
/// Stores the ids of a bucket as a log, so that a write does not grow with their number. The bucket's record holds the latest changes, and names the
/// pages with earlier ones. A later entry replaces an earlier one with the same id. Use it only on the grain's scheduler.
/// </summary>
/// <remarks>
/// A page counts only once the bucket's record names it, and is deleted only after the record has dropped it. Each activation numbers its pages from
/// a random start. So the version tag of that one record guards everything against a second owner.
/// </remarks>
internal sealed partial class IdPages(SiloContext context, GrainId owner)
{
    /// <summary>The number of entries on a page, of 160 bytes each.</summary>
    public const int PageSize = 32;

    /// <summary>The age at which a page that no record names may be deleted by anybody. Its writer gives it up after half of this time.</summary>
    public const long OrphanTicks = TimeSpan.TicksPerHour;

    private const int AtOnce = 64;
    private const int MostPages = 1 << 20;

    private readonly Queue<(long Number, LedgerEntry[] Notes)> _pages = [];
    private readonly SortedSet<long> _dropped = [];
    private long _next = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 2;
    private RememberedIds? _ids;

    // The instant of the first page that was written since the last successful write of the record.
    private long? _unnamedSince;

    /// <inheritdoc cref="BucketRecord.Pages"/>
    public long[]? Live => ToRuns(_pages.Select(page => page.Number));

    /// <inheritdoc cref="BucketRecord.DroppedPages"/>
    public long[]? Dropped => ToRuns(_dropped);

    /// <inheritdoc cref="MovedBucket.Pages"/>
    public long[]? All => ToRuns(_pages.Select(page => page.Number).Concat(_dropped));

    /// <summary>Completes when the deletions that have begun have ended. It never fails.</summary>
    public Task Deleting { get; private set; } = Task.CompletedTask;

    /// <summary>Marks pages for deletion after the next write of the record.</summary>
    public void Drop(long[]? runs) => _dropped.UnionWith(FromRuns(runs));

    /// <summary>Reads the pages of a record, and restores the bucket from their entries.</summary>
    public async Task<Bucket> ReadAsync(BucketRecord record, Func<IEnumerable<LedgerEntry>, Bucket> restore)
    {
        Drop(record.DroppedPages);
        foreach (var numbers in FromRuns(record.Pages).Chunk(AtOnce))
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
            _dropped.UnionWith(_pages.Select(page => page.Number));
            _pages.Clear();
            _ids = ids;
            ids?.Unpaged = ids.All.ToDictionary(note => note.Id);
        }
    }

    /// <summary>Moves the changes to new pages, as far as they fill whole ones.</summary>
    public async Task WriteAsync(RememberedIds? ids)
    {
        var now = context.Clock.Now;
        if (now - _unnamedSince > OrphanTicks / 2)
        {
            _unnamedSince = null;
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
            // A page counts as dropped until all are written, because a failed write may have stored it.
            _unnamedSince ??= now;
            var pages = Array.ConvertAll(some, notes => (Number: _next++, Notes: notes));
            _dropped.UnionWith(pages.Select(page => page.Number));
            await Task.WhenAll(pages.Select(page => StoreOf(page.Number).WriteAsync(new() { Notes = BucketFormat.WritePage(page.Notes), WrittenAt = now })));
            _dropped.ExceptWith(pages.Select(page => page.Number));
            Array.ForEach(pages, _pages.Enqueue);
            foreach (var note in some.SelectMany(notes => notes).Where(note => ReferenceEquals(unpaged[note.Id], note)))
            {
                unpaged.Remove(note.Id);
            }
        }
    }

    /// <summary>Deletes the dropped pages in the background. Call it only directly after the record was written or cleared.</summary>
    public void DeleteDropped()
    {
        _unnamedSince = null;
        if (_dropped.Count > 0 && Deleting.IsCompleted)
        {
            Deleting = DeleteAsync([.. _dropped]);
        }
    }

    /// <summary>Returns the state name of a page.</summary>
    public static string NameOf(long number) => $"ids-{number:x}";

    /// <summary>Whether a record needs the page with this state name.</summary>
    public static bool IsNamed(BucketRecord record, string name) =>
        long.TryParse(name.AsSpan(name.IndexOf('-', StringComparison.Ordinal) + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
        && (record.Pages ?? []).Chunk(2).Any(run => number >= run[0] && number - run[0] < run[1]);

    /// <summary>A damaged page counts as lost. Otherwise only a reset, which ends the balance, would make the key usable again.</summary>
    private static async Task<IdPageRecord?> ReadIfIntactAsync(RecordStore<IdPageRecord> store)
    {
        try
        {
            return await store.ReadAsync();
        }
        catch (DamagedRecordException)
        {
            return null;
        }
    }

    private static long[]? ToRuns(IEnumerable<long> numbers)
    {
        var runs = new List<long>();
        foreach (var number in numbers)
        {
            if (runs is [.., var first, var count] && first + count == number)
            {
                runs[^1]++;
            }
            else
            {
                runs.AddRange(number, 1);
            }
        }

        return runs.Count > 0 ? [.. runs] : null;
    }

    public static IEnumerable<long> FromRuns(long[]? runs) => (runs ?? []).Chunk(2).SelectMany(run => run is [var first and >= 0 and < long.MaxValue - MostPages, > 0 and <= MostPages]
        ? Enumerable.Range(0, (int)run[1]).Select(i => first + i)
        : throw new FormatException("The record names pages of ids that cannot exist."));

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
            _dropped.Add(_pages.Dequeue().Number);
        }
    }

    private async Task<LedgerEntry[]> ReadAsync(long number)
    {
        if (await ReadIfIntactAsync(StoreOf(number)) is { Notes: { } bytes })
        {
            return BucketFormat.ReadPage(bytes);
        }

        LogMissing(context.Log, owner, PageSize);
        return [];
    }

    private async Task DeleteAsync(long[] numbers)
    {
        foreach (var some in numbers.Chunk(AtOnce))
        {
            // A page that cannot be deleted stays in the list for the next time.
            await Task.WhenAll(some.Select(async number =>
            {
                var store = StoreOf(number);
                await ReadIfIntactAsync(store);
                await store.ClearAsync();
                _dropped.Remove(number);
            })).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private RecordStore<IdPageRecord> StoreOf(long number) => new(context.Storage, NameOf(number), owner, static (_, _) => false);

    [LoggerMessage(12, LogLevel.Error, "Storage has lost a page of ids of {Bucket}. The bucket continues, but up to {Count} ids can take effect again")]
    private static partial void LogMissing(ILogger log, GrainId bucket, int count);
}
