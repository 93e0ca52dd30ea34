using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Stores the middle of a long queue on pages, so that a write does not grow with the queue. The record holds the first items, which
/// change with each attempt, the ranges of pages that follow them, and the newest items. Use it only on the grain's scheduler.
/// </summary>
/// <remarks>The items behind the front never change, and keep their order. So a stored item is recognized by its reference.</remarks>
internal sealed class WorkPages(SiloContext context, GrainId owner)
{
    /// <summary>The start of the pages' state names.</summary>
    public const string Kind = "items";

    /// <summary>The size of a page, unless it has only one item.</summary>
    public const int PageBytes = 8 * 1024;

    private List<PageRange> _ranges = [];

    public PageStore<WorkPageRecord> Store { get; } = new(context, owner, Kind);

    /// <summary>Returns the numbers of the pages that a record needs.</summary>
    /// <exception cref="FormatException">The record names ranges that cannot exist.</exception>
    public static IEnumerable<long> NumbersOf(WorkRecord record) => RangesOf(record).Select(range => range.Page).Distinct();

    /// <summary>Continues with the pages of a record, and returns their items.</summary>
    /// <returns>The items in order, and the number of items whose page is missing or damaged.</returns>
    public async Task<(List<WorkItem> Items, int Missing)> ReadAsync(WorkRecord record)
    {
        var (ranges, missing) = (new List<PageRange>(), 0);
        foreach (var some in RangesOf(record).GroupBy(range => range.Page).Chunk(PageStore<WorkPageRecord>.AtOnce))
        {
            foreach (var (named, page) in some.Zip(await Task.WhenAll(some.Select(named => Store.ReadAsync(named.Key)))))
            {
                missing += page is null ? named.Sum(range => range.Count) : 0;
                ranges.AddRange(page is null ? [] : named.Select(range => new PageRange(
                    range.Page, range.Start, Array.ConvertAll(page.Items[range.Start..(range.Start + range.Count)], item => item.ToItem()))));
            }
        }

        _ranges = ranges;
        Store.Drop(PageNumbers.FromRuns(record.DroppedPages).Concat(NumbersOf(record).Except(ranges.Select(range => range.Page))));
        return ([.. ranges.SelectMany(range => range.Items)], missing);
    }

    /// <summary>Drops all pages, so that the next write stores their items anew.</summary>
    public void DropAll()
    {
        Store.Drop(_ranges.Select(range => range.Page));
        _ranges = [];
    }

    /// <summary>Moves the newest items to pages, as far as they fill whole ones.</summary>
    public async Task WriteAsync(WorkQueue queue, long now)
    {
        foreach (var some in Paginate(queue, Follow(queue)).Chunk(PageStore<WorkPageRecord>.AtOnce))
        {
            var pages = Array.ConvertAll(some, items => new WorkPageRecord { Items = Array.ConvertAll(items, WorkItemWire.From), WrittenAt = now });
            _ranges.AddRange((await Store.WriteAsync(pages, now)).Zip(some, (number, items) => new PageRange(number, 0, items)));
        }
    }

    /// <summary>Puts the waiting items of the queue into its record.</summary>
    public void Fill(WorkRecord record, WorkQueue queue)
    {
        var unpaged = Follow(queue);
        record.Items = Wires(0, _ranges.Count == 0 ? queue.Length : FrontOf(queue));
        record.Pages = _ranges.Count == 0 ? null : [.. _ranges.SelectMany(range => new[] { range.Page, range.Start, range.Items.Length })];
        record.Tail = _ranges.Count == 0 ? null : Wires(unpaged, queue.Length);
        record.DroppedPages = PageNumbers.ToRuns(Store.Dropped);

        WorkItemWire[] Wires(int start, int end) =>
            [.. Enumerable.Range(start, end - start).Select(place => WorkItemWire.From(queue.Line[place]))];
    }

    private static IEnumerable<(long Page, int Start, int Count)> RangesOf(WorkRecord record) => (record.Pages ?? []).Chunk(3).Select(
        range => range is [var page and >= 0, >= 0 and < PageBytes, > 0 and <= PageBytes]
            ? (page, (int)range[1], (int)range[2])
            : throw new FormatException("The record names pages of work that cannot exist."));

    /// <summary>Cuts the items from a place on into pages. Those that leave room on the last page stay out.</summary>
    private static List<WorkItem[]> Paginate(WorkQueue queue, int start)
    {
        var (pages, page, bytes) = (new List<WorkItem[]>(), new List<WorkItem>(), 0);
        for (var place = start; place < queue.Length; place++)
        {
            var item = queue.Line[place];
            if (page.Count > 0 && bytes + item.Bytes > PageBytes)
            {
                pages.Add([.. page]);
                (page, bytes) = ([], 0);
            }

            page.Add(item);
            bytes += item.Bytes;
        }

        return bytes >= PageBytes ? [.. pages, [.. page]] : pages;
    }

    private static int FrontOf(WorkQueue queue) => Math.Max(1, queue.Line.Front);

    private static bool IsAt(WorkQueue queue, int place, WorkItem item) => place < queue.Length && ReferenceEquals(queue.Line[place], item);

    /// <summary>Takes the items that have left, or have reached the front, out of the ranges.</summary>
    /// <returns>The place of the first item behind the ranges.</returns>
    private int Follow(WorkQueue queue)
    {
        var (place, kept, cut) = (FrontOf(queue), new List<PageRange>(_ranges.Count), new HashSet<long>());
        foreach (var range in _ranges)
        {
            if (IsAt(queue, place, range.Items[0]) && IsAt(queue, place + range.Items.Length - 1, range.Items[^1]))
            {
                kept.Add(range);
                place += range.Items.Length;
                continue;
            }

            cut.Add(range.Page);
            for (var (start, end) = (0, 0); start < range.Items.Length; start = ++end)
            {
                for (; end < range.Items.Length && IsAt(queue, place, range.Items[end]); end++)
                {
                    place++;
                }

                kept.AddRange(end > start ? [new(range.Page, range.Start + start, range.Items[start..end])] : []);
            }
        }

        cut.ExceptWith(kept.Select(range => range.Page));
        Store.Drop(cut);
        _ranges = kept;
        return place;
    }

    /// <summary>Items that follow one another on a page and in the queue.</summary>
    /// <param name="Page">The number of the page.</param>
    /// <param name="Start">The place of the first item on the page.</param>
    /// <param name="Items">The items.</param>
    private sealed record PageRange(long Page, int Start, WorkItem[] Items);
}
