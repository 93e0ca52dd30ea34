using Throttle.Core.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Keeps the older dead letters of a queue on pages. Use it only on the grain's scheduler.</summary>
/// <remarks>
/// The record of the queue names the pages and their removed letters. So one write moves a letter from a page to the queue, or back.
/// </remarks>
/// <param name="store">The pages of the queue.</param>
/// <param name="reportMissing">Learns the number of letters whose page storage has lost.</param>
internal sealed class LetterPages(PageStore<WorkPageRecord> store, Action<int> reportMissing) : IOlderLetters
{
    // Pages are large, because each write of the record lists all of them.
    private const int PageBytes = 256 * 1024;

    // Each write of the record repeats the letters in it, and the last page is written anew to take them. This size balances both costs.
    private const int RecordBytes = 32 * 1024;

    private const int MostCached = 3;

    private readonly List<LetterPage> _pages = [];
    private readonly List<LetterPage> _cached = [];

    // Pages that are no longer needed. A write that is under way may still name them.
    private readonly List<LetterPage> _left = [];

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public long MemoryBytes => _pages.Sum(page => page.MemoryBytes);

    public long OldestAt => _pages[0].Wire.OldestAt;

    public long NewestAt => _pages is [.., var last] ? last.Wire.NewestAt : 0;

    public WorkItem? Oldest => _pages[0].Letters.FirstOrDefault();

    /// <summary>Returns the numbers of the pages that a record needs.</summary>
    /// <exception cref="FormatException">The record names pages that cannot exist.</exception>
    public static IEnumerable<long> NumbersOf(WorkRecord record) => (record.LetterPages ?? []).SelectMany(
        page => page is { Number: >= 0 and < long.MaxValue, Count: > 0 and <= PageBytes }
            ? new[] { page.Number, page.Number + 1 }
            : throw new FormatException("The record names pages of dead letters that cannot exist."));

    public WorkItem? Find(string id) => PagesOf(id).SelectMany(page => page.Letters).FirstOrDefault(letter => letter.Id == id);

    /// <summary>Returns a page that must be read before <see cref="Find"/>, or null.</summary>
    public LetterPage? FindUnread(string id) => Find(id) is null ? PagesOf(id).FirstOrDefault(page => !page.IsInMemory) : null;

    /// <summary>Returns the page with the first letter that has failed after an instant, or null.</summary>
    public LetterPage? FindAfter(long instant) => _pages.Find(page => page.Wire.NewestAt > instant);

    /// <summary>Returns the page with the last letter that has failed before an instant, or null.</summary>
    public LetterPage? FindBefore(long instant) => _pages.FindLast(page => page.Wire.OldestAt < instant);

    public void Remove(WorkItem letter)
    {
        var page = FindAfter(letter.FailedAt - 1)!;
        page.Remove(letter);
        Count--;
        Bytes -= letter.Bytes;
        if (page.Wire.Count == 0)
        {
            Leave(page);
        }
    }

    public void Clear()
    {
        while (_pages is [.., var last])
        {
            Leave(last);
        }
    }

    /// <summary>Continues with the pages of a record, and reads the hashes of their ids.</summary>
    public async Task OpenAsync(WorkRecord record)
    {
        var named = NumbersOf(record).ToHashSet();
        Clear();
        _left.RemoveAll(page => named.Overlaps(page.Numbers));
        foreach (var some in (record.LetterPages ?? []).Chunk(PageStore<WorkPageRecord>.AtOnce))
        {
            var stored = await Task.WhenAll(some.Select(wire => store.ReadAsync(wire.Number + 1)));
            foreach (var (wire, hashes) in some.Zip(stored))
            {
                Append(new(wire, hashes?.IdHashes ?? []));
            }
        }
    }

    /// <summary>Takes the letters of a page to memory, in the place of others. A page that storage has lost is given up.</summary>
    public Task ReadAsync(LetterPage page)
    {
        if (page is { IsInMemory: false, Reading.IsCompleted: true })
        {
            page.Reading = ReadNowAsync(page);
        }

        return page.Reading;
    }

    /// <summary>Moves the letters in memory to pages, if they are enough. <see cref="WriteAsync"/> must follow.</summary>
    public async Task TakeRecentAsync(DeadLetters letters)
    {
        if (letters.RecentBytes < RecordBytes)
        {
            return;
        }

        if (_pages is [.., { Wire.Bytes: < PageBytes } open])
        {
            await ReadAsync(open);
        }

        // The rule may have moved the queue to memory meanwhile.
        if (!ReferenceEquals(letters.Older, this))
        {
            return;
        }

        var taken = letters.TakeRecent();
        if (_pages is [.., { Wire.Bytes: < PageBytes, IsInMemory: true } last])
        {
            taken.InsertRange(0, last.Letters);
            Leave(last);
        }

        Paginate(taken);
    }

    public async Task WriteAsync(long now)
    {
        foreach (var page in _pages.FindAll(page => page.State == LetterPageState.Unwritten))
        {
            var numbers = await store.WriteAsync(page.ToRecords(now), now);
            page.NoteWritten(numbers[0]);
        }
    }

    /// <summary>Lets the next write store the pages in memory anew, because storage may have lost them.</summary>
    public void Doubt()
    {
        foreach (var page in _pages.Where(page => page.IsInMemory))
        {
            store.Drop(page.Numbers);
            page.State = LetterPageState.Unwritten;
        }
    }

    /// <summary>Returns the pages for the next record, and lets the others be deleted after its write.</summary>
    public LetterPageWire[]? Name()
    {
        store.Drop(_left.SelectMany(page => page.Numbers));
        _left.Clear();
        return _pages.Count == 0 ? null : [.. _pages.Select(page => page.Wire)];
    }

    /// <summary>Lets letters leave memory after the write of the record.</summary>
    public void NoteNamed()
    {
        foreach (var page in _pages.Where(page => page.State == LetterPageState.Written))
        {
            page.State = LetterPageState.Named;
            Cache(page);
        }
    }

    private IEnumerable<LetterPage> PagesOf(string id)
    {
        if (_pages.Count == 0)
        {
            return [];
        }

        // Only ids that were made to collide match more pages. Their search would never end.
        var hash = LetterPage.HashOf(id);
        return _pages.Where(page => page.MayHave(hash)).Take(MostCached);
    }

    private async Task ReadNowAsync(LetterPage page)
    {
        var stored = await store.ReadAsync(page.Wire.Number);
        if (!_pages.Contains(page))
        {
            return;
        }

        if (stored is null)
        {
            Leave(page);
            reportMissing(page.Wire.Count);
            return;
        }

        page.Hold(Array.ConvertAll(stored.Items, item => item.ToItem()));
        Cache(page);
    }

    private void Cache(LetterPage page)
    {
        _cached.RemoveAll(other => other == page || other.State != LetterPageState.Named);
        _cached.Add(page);
        if (_cached.Count > MostCached)
        {
            _cached[0].Release();
            _cached.RemoveAt(0);
        }
    }

    private void Paginate(List<WorkItem> letters)
    {
        var start = 0;
        var bytes = 0;
        for (var end = 1; end <= letters.Count; end++)
        {
            bytes += letters[end - 1].Bytes;
            if (bytes >= PageBytes || end == letters.Count)
            {
                Append(new([.. letters[start..end]]));
                start = end;
                bytes = 0;
            }
        }
    }

    private void Append(LetterPage page)
    {
        _pages.Add(page);
        Count += page.Wire.Count;
        Bytes += page.Wire.Bytes;
    }

    private void Leave(LetterPage page)
    {
        _pages.Remove(page);
        _cached.Remove(page);
        _left.Add(page);
        Count -= page.Wire.Count;
        Bytes -= page.Wire.Bytes;
    }
}
