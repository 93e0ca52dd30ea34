using System.Buffers.Binary;
using System.Text;
using Throttle.Silo.Data;
using static Throttle.Silo.Data.SqlitePages;

namespace Throttle.Silo.Backups;

/// <summary>
/// Reads the table of records from the pages of a damaged database. SQLite itself gives up at a damaged head or inner page, although the rows are
/// all in the leaves.
/// </summary>
internal sealed class SqliteRows(SqlitePages pages)
{
    private const byte InnerPage = 5;
    private const byte LeafPage = 13;

    // The table is the first thing that is created in a database.
    private const uint Root = 2;

    /// <summary>Whether a page or a row of the table could not be read. Valid after <see cref="Read"/>.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Returns the rows. If there are gaps, a key can come with several versions.</summary>
    public IEnumerable<(string Key, long Version, byte[] Value)> Read()
    {
        // Free pages can still hold deleted rows. So pages outside the tree count only if the tree is broken.
        var (inTree, free) = (FindLeaves(), FindFree());
        var isBroken = HasGaps;
        for (var number = Root; number <= pages.Count; number++)
        {
            if ((inTree.Contains(number) || (isBroken && !free.Contains(number))) && pages.Read(number) is [LeafPage, ..] page)
            {
                foreach (var row in CellsOf(page).Select(cell => TryReadRow(page, cell)))
                {
                    HasGaps |= row is null;
                    if (row is not null)
                    {
                        yield return row.Value;
                    }
                }
            }
        }
    }

    private static IEnumerable<int> CellsOf(byte[] page)
    {
        var head = page[0] == LeafPage ? 8 : 12;
        return Enumerable.Range(0, Math.Min(ShortAt(3), (page.Length - head) / 2)).Select(i => ShortAt(head + (2 * i)));

        int ShortAt(int offset) => BinaryPrimitives.ReadUInt16BigEndian(page.AsSpan(offset));
    }

    /// <summary>Reads a text, an integer and a blob. The head of a row gives the type and the length of each column as one number.</summary>
    private static (string, long, byte[])? Decode(byte[] row)
    {
        var at = 0;
        var (head, key, version, value) = (ReadVarint(row, ref at), ReadVarint(row, ref at), ReadVarint(row, ref at), ReadVarint(row, ref at));
        var (keyLength, versionLength) = ((int)((key - 13) / 2), version switch { 5 => 6, 6 => 8, 8 or 9 => 0, _ => (int)version });
        var valueAt = at + keyLength + versionLength;
        return head != at || key % 2 != 1 || version > 9 || valueAt + ((value - 12) / 2) != row.Length
            ? null
            : (Encoding.UTF8.GetString(row, at, keyLength), version == 9 ? 1 : row[(at + keyLength)..valueAt].Aggregate(0L, (sum, next) => (sum << 8) + next), row[valueAt..]);
    }

    private HashSet<uint> FindLeaves()
    {
        var (seen, open) = (new HashSet<uint>(), new Stack<uint>([Root]));
        while (open.TryPop(out var number))
        {
            var page = seen.Add(number) ? pages.Read(number) : null;
            HasGaps |= page is not [LeafPage or InnerPage, ..];

            // The last child is in the head of the page.
            foreach (var cell in page is [InnerPage, ..] ? CellsOf(page).Append(8) : [])
            {
                open.Push(cell + sizeof(uint) <= pages.Size ? SqlitePages.NumberAt(page!, cell) : 0);
            }
        }

        return seen;
    }

    private HashSet<uint> FindFree()
    {
        var free = new HashSet<uint>();
        for (var trunk = SqlitePages.NumberAt(pages.Read(1), 32); trunk > 0 && free.Add(trunk);)
        {
            var page = pages.Read(trunk);
            var count = SqlitePages.NumberAt(page, 4);
            free.UnionWith(Enumerable.Range(0, count <= (pages.Size / 4) - 2 ? (int)count : 0).Select(i => SqlitePages.NumberAt(page, 8 + (4 * i))));
            trunk = SqlitePages.NumberAt(page, 0);
        }

        return free;
    }

    private (string, long, byte[])? TryReadRow(byte[] page, int at)
    {
        try
        {
            var length = ReadVarint(page, ref at);
            _ = ReadVarint(page, ref at);
            return Gather(page, at, (int)length) is { } row ? Decode(row) : null;
        }
        catch (Exception e) when (e is ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>A long row continues in a chain of overflow pages. The size of the part in the leaf follows from the file format.</summary>
    private byte[]? Gather(byte[] page, int at, int length)
    {
        var local = pages.CountLocalBytes(length, isIndex: false);
        if (local == length)
        {
            return page[at..(at + length)];
        }

        var onPage = pages.Size - sizeof(uint);
        var (row, seen) = (new List<byte>(page[at..(at + local)]), new HashSet<uint>());
        for (var next = SqlitePages.NumberAt(page, at + local); row.Count < length; next = SqlitePages.NumberAt(page, 0))
        {
            if (next <= Root || next > pages.Count || !seen.Add(next))
            {
                return null;
            }

            page = pages.Read(next);
            row.AddRange(page.AsSpan(sizeof(uint), Math.Min(onPage, length - row.Count)));
        }

        return [.. row];
    }
}
