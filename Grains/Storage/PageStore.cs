using System.Security.Cryptography;

namespace Throttle.Grains.Storage;

/// <summary>Writes, reads and deletes the pages of one record. A page is written once, and never changed. Use it only on the grain's scheduler.</summary>
/// <remarks>
/// A page counts only once the record names it, and is deleted only after the record has dropped it. Each activation numbers its pages from a
/// random start. So the version tag of that one record guards everything against a second owner.
/// </remarks>
/// <param name="context">The silo.</param>
/// <param name="owner">The grain of the record.</param>
/// <param name="kind">The start of the pages' state names.</param>
internal sealed class PageStore<TPage>(SiloContext context, GrainId owner, string kind)
    where TPage : class, new()
{
    /// <summary>The most operations at a time.</summary>
    public const int AtOnce = 64;

    private readonly SortedSet<long> _dropped = [];
    private long _next = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 2;
    private long[]? _toDelete;

    // The instant of the first page that was written since the last successful write of the record.
    private long? _unnamedSince;

    /// <summary>The pages that are no longer needed and may still exist, in order.</summary>
    public IReadOnlyCollection<long> Dropped => _dropped;

    /// <summary>Completes when the deletions that have begun have ended. It never fails.</summary>
    public Task Deleting { get; private set; } = Task.CompletedTask;

    /// <summary>Marks pages for deletion after the next write of the record.</summary>
    public void Drop(IEnumerable<long> numbers) => _dropped.UnionWith(numbers);

    /// <summary>Whether pages have waited for their record for so long that a sweep may soon delete them. The caller must then drop all pages.</summary>
    public bool GivesUpUnnamed(long now)
    {
        var isOverdue = now - _unnamedSince > PageNumbers.OrphanTicks / 2;
        _unnamedSince = isOverdue ? null : _unnamedSince;
        return isOverdue;
    }

    /// <summary>Writes at most <see cref="AtOnce"/> pages, and returns their numbers.</summary>
    public async Task<long[]> WriteAsync(TPage[] pages, long now)
    {
        // A page counts as dropped until all are written, because a failed write may have stored it.
        _unnamedSince ??= now;
        var numbers = Array.ConvertAll(pages, _ => _next++);
        _dropped.UnionWith(numbers);
        await Task.WhenAll(pages.Select((page, i) => StoreOf(numbers[i]).WriteAsync(page)));
        _dropped.ExceptWith(numbers);
        return numbers;
    }

    /// <summary>Reads a page; null if it is missing or damaged.</summary>
    /// <remarks>A damaged page counts as lost. Otherwise only a reset, which ends the rest too, would make the key usable again.</remarks>
    public Task<TPage?> ReadAsync(long number) => StoreOf(number).ReadIfIntactAsync();

    /// <summary>Deletes the dropped pages in the background. Call it only directly after the record was written or cleared.</summary>
    public void DeleteDropped()
    {
        _unnamedSince = null;
        if (_dropped.Count > 0)
        {
            _toDelete = [.. _dropped];
            Deleting = Deleting.IsCompleted ? DeleteAsync() : Deleting;
        }
    }

    private async Task DeleteAsync()
    {
        while (_toDelete is { } numbers)
        {
            _toDelete = null;
            foreach (var some in numbers.Where(_dropped.Contains).Chunk(AtOnce))
            {
                // A page that cannot be deleted stays in the list for the next time.
                await Task.WhenAll(some.Select(async number =>
                {
                    var store = StoreOf(number);
                    await store.ReadIfIntactAsync();
                    await store.ClearAsync();
                    _dropped.Remove(number);
                })).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    private RecordStore<TPage> StoreOf(long number) => new(context.Storage, PageNumbers.NameOf(kind, number), owner, static (_, _) => false);
}
