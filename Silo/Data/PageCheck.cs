using static Throttle.Silo.Data.SqlitePages;

namespace Throttle.Silo.Data;

/// <summary>
/// Checks a <see cref="RecordFile"/> by reading each page once, many times as fast as SQLite does. It knows only the layout that
/// Throttle writes, so it can only pass a file. SQLite judges all others.
/// </summary>
/// <remarks>
/// No part of this can wait until after the start. A damaged index makes a stored balance look new, and only the whole table shows that.
/// </remarks>
internal sealed class PageCheck
{
    public const uint TableRoot = 2;
    public const uint IndexRoot = 3;

    // Offsets in the head of the file; see https://www.sqlite.org/fileformat.html.
    private const int ReservedBytesAt = 20;
    private const int PageCountAt = 28;
    private const int FreeListAt = 32;
    private const int FreeCountAt = 36;
    private const int AutoVacuumAt = 52;
    private const int IncrementalVacuumAt = 64;

    // SQLite leaves the page at this offset to its file locks.
    private const uint LocksAt = 1 << 30;

    private const int PagesOfRead = 256;
    private const int MostThreads = 4;

    private readonly bool[] _isUsed;
    private readonly List<Bound> _bounds = [];

    // For each leaf, the index of its upper bound, which follows its lower one. Other pages have 0.
    private readonly int[] _boundOfPage;
    private int _takenPages;

    private PageCheck(SqlitePages pages)
    {
        Pages = pages;
        _isUsed = new bool[pages.Count];
        _boundOfPage = new int[pages.Count];
    }

    public SqlitePages Pages { get; }

    /// <summary>Checks the file. Call it before this process connects to the file, because closing it drops SQLite's locks.</summary>
    /// <returns>The highest version of a record; null if the file does not pass.</returns>
    public static long? Run(DatabaseFiles files)
    {
        try
        {
            using var pages = new SqlitePages(files);
            return new PageCheck(pages).Run();
        }
        catch (Exception e) when (IsFault(e))
        {
            return null;
        }
    }

    public static void Require(bool isTrue)
    {
        if (!isTrue)
        {
            throw new InvalidDataException();
        }
    }

    /// <summary>Reads a page that nothing else in the file may use. Safe for concurrent use.</summary>
    public void Read(uint number, byte[] page)
    {
        Claim(number);
        Require(Pages.TryRead(number, page));
    }

    public void Claim(uint number) => Require(!Interlocked.Exchange(ref _isUsed[number - 1], true));

    public void AddBound(Bound bound) => _bounds.Add(bound);

    /// <summary>Notes a leaf between the last bound and the next one.</summary>
    public void AddLeaf(uint number) => _boundOfPage[number - 1] = _bounds.Count;

    // A damaged length or offset leads beyond its page. The bounds take about 1 % of the file's size, which a small heap may lack.
    private static bool IsFault(Exception e) => e is AggregateException all
        ? all.InnerExceptions.All(IsFault)
        : e is InvalidDataException or ArgumentOutOfRangeException or IndexOutOfRangeException or OverflowException or OutOfMemoryException;

    private long Run()
    {
        var head = new byte[Pages.Size];
        Read(1, head);
        Require(head[ReservedBytesAt] == 0 && NumberAt(head, AutoVacuumAt) == 0 && NumberAt(head, IncrementalVacuumAt) == 0);
        Require(NumberAt(head, PageCountAt) == Pages.Count && !Pages.HasDoubtfulLog);
        Require(NumberAt(head, FreeCountAt) == ClaimFreePages(NumberAt(head, FreeListAt)));
        var lockPage = (LocksAt / (uint)Pages.Size) + 1;
        if (lockPage <= Pages.Count)
        {
            Claim(lockPage);
        }

        var inner = new TreeWalk(this);
        inner.VisitInnerPages(TableRoot);
        inner.VisitInnerPages(IndexRoot);
        var walks = new TreeWalk[Math.Min(Environment.ProcessorCount, MostThreads)];
        Parallel.For(0, walks.Length, i => walks[i] = VisitLeaves());
        Require(walks.Aggregate(inner.Digest, (sum, walk) => unchecked(sum + walk.Digest)) == 0);
        Require(!_isUsed.Contains(false));
        return walks.Max(walk => walk.LastVersion);
    }

    /// <summary>Takes the leaves in the order of the file. In the order of their keys, each would be a random read of the disk.</summary>
    private TreeWalk VisitLeaves()
    {
        var walk = new TreeWalk(this);
        var size = Pages.Size;
        var buffer = new byte[PagesOfRead * size];
        for (var first = TakePages(); first < _boundOfPage.Length; first = TakePages())
        {
            var count = Math.Min(PagesOfRead, _boundOfPage.Length - first);
            Pages.ReadMany((uint)first + 1, buffer.AsSpan(0, count * size));
            for (var i = 0; i < count; i++)
            {
                var upper = _boundOfPage[first + i];
                if (upper > 0)
                {
                    walk.VisitLeaf(buffer.AsSpan(i * size, size), _bounds[upper - 1], _bounds[upper]);
                }
            }
        }

        return walk;
    }

    private int TakePages() => Interlocked.Add(ref _takenPages, PagesOfRead) - PagesOfRead;

    private long ClaimFreePages(uint firstTrunk)
    {
        var page = new byte[Pages.Size];
        var count = 0L;
        for (var trunk = firstTrunk; trunk > 0; trunk = NumberAt(page, 0))
        {
            Read(trunk, page);
            var leaves = NumberAt(page, sizeof(uint));
            for (var i = 0; i < leaves; i++)
            {
                Claim(NumberAt(page, (2 + i) * sizeof(uint)));
            }

            count += 1 + leaves;
        }

        return count;
    }

    /// <summary>Separates two leaves: those of the index by a key, and those of the table by a row id.</summary>
    public readonly record struct Bound(long RowId, byte[]? Key);
}
