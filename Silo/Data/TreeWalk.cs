using System.Buffers;
using System.IO.Hashing;
using static Throttle.Silo.Data.PageCheck;
using static Throttle.Silo.Data.SqlitePages;

namespace Throttle.Silo.Data;

/// <summary>Visits the table or the index of the records for a <see cref="PageCheck"/>, and requires each row to be in order.</summary>
internal sealed class TreeWalk(PageCheck file, bool isIndex)
{
    private const int MostLevels = 20;

    // The head of a row has one number for each column: one of these plus twice the length, or a smaller one for an integer.
    private const int BlobType = 12;
    private const int TextType = 13;

    private readonly TreePage?[] _levels = new TreePage[MostLevels];
    private readonly byte[] _overflow = new byte[file.Pages.Size];
    private readonly ArrayBufferWriter<byte> _longRow = new();
    private readonly ArrayBufferWriter<byte> _lastKey = new();
    private long _lastRowId;
    private int? _leafLevel;

    /// <summary>The sum of the hashes of all keys with their row ids. The table and its index must have the same.</summary>
    public ulong Digest { get; private set; }

    /// <summary>The highest version in the table.</summary>
    public long LastVersion { get; private set; }

    public static TreeWalk Run(PageCheck file, uint root)
    {
        var walk = new TreeWalk(file, isIndex: root == IndexRoot);
        walk.VisitPage(root, level: 0);
        return walk;
    }

    private static int LengthOf(long type, int emptyType)
    {
        Require(type >= emptyType && (type & 1) == (emptyType & 1));
        return (int)((type - emptyType) >> 1);
    }

    private static long ReadInteger(ReadOnlySpan<byte> row, long type, ref int at)
    {
        // The numbers 0 and 1 take no bytes.
        if (type is 8 or 9)
        {
            return type - 8;
        }

        ReadOnlySpan<byte> lengths = [1, 2, 3, 4, 6, 8];
        var end = at + lengths[(int)type - 1];
        long value = unchecked((sbyte)row[at++]);
        while (at < end)
        {
            value = (value << 8) | row[at++];
        }

        return value;
    }

    private void VisitPage(uint number, int level)
    {
        var page = _levels[level] ??= new(file.Pages.Size);
        file.Read(number, page.Bytes);
        page.Begin(isIndex);
        var count = page.CellCount;
        Require(count > 0);
        for (var i = 0; i < count; i++)
        {
            var start = page.StartOfCell(i);
            var end = page.IsLeaf ? VisitRow(page.Bytes, start) : VisitInnerCell(page.Bytes, start, level);
            page.Claim(start, end);
        }

        page.End();
        if (page.IsLeaf)
        {
            _leafLevel ??= level;
            Require(level == _leafLevel);
        }
        else
        {
            VisitPage(page.LastChild, level + 1);
        }
    }

    /// <returns>The end of the cell.</returns>
    private int VisitInnerCell(byte[] page, int at, int level)
    {
        VisitPage(NumberAt(page, at), level + 1);
        at += sizeof(uint);
        if (isIndex)
        {
            return VisitRow(page, at);
        }

        var highestOfChild = ReadVarint(page, ref at);
        Require(highestOfChild >= _lastRowId);
        _lastRowId = highestOfChild;
        return at;
    }

    /// <returns>The end of the cell.</returns>
    private int VisitRow(byte[] page, int at)
    {
        var length = (int)ReadVarint(page, ref at);
        if (!isIndex)
        {
            var rowId = ReadVarint(page, ref at);
            Require(rowId > _lastRowId);
            _lastRowId = rowId;
        }

        var local = page.AsSpan(at, file.Pages.CountLocalBytes(length, isIndex));
        at += local.Length;
        if (local.Length == length)
        {
            Add(local);
            return at;
        }

        Add(Gather(local, NumberAt(page, at), length));
        return at + sizeof(uint);
    }

    private ReadOnlySpan<byte> Gather(ReadOnlySpan<byte> local, uint next, int length)
    {
        _longRow.ResetWrittenCount();
        _longRow.Write(local);
        while (_longRow.WrittenCount < length)
        {
            file.Read(next, _overflow);
            _longRow.Write(_overflow.AsSpan(sizeof(uint)));
            next = NumberAt(_overflow, 0);
        }

        Require(next == 0);
        return _longRow.WrittenSpan[..length];
    }

    /// <summary>A row of the table has a key, a version and a value. One of the index has a key and a row id.</summary>
    private void Add(ReadOnlySpan<byte> row)
    {
        var at = 0;
        var headLength = ReadVarint(row, ref at);
        var keyLength = LengthOf(ReadVarint(row, ref at), TextType);
        var numberType = ReadVarint(row, ref at);
        var valueLength = isIndex ? 0 : LengthOf(ReadVarint(row, ref at), BlobType);
        Require(at == headLength);

        var key = row.Slice(at, keyLength);
        at += keyLength;
        var number = ReadInteger(row, numberType, ref at);
        Require(at + valueLength == row.Length);

        Digest = unchecked(Digest + XxHash3.HashToUInt64(key, seed: isIndex ? number : _lastRowId));
        if (isIndex)
        {
            Require(key.SequenceCompareTo(_lastKey.WrittenSpan) > 0);
            _lastKey.ResetWrittenCount();
            _lastKey.Write(key);
        }
        else
        {
            LastVersion = Math.Max(LastVersion, number);
        }
    }
}
