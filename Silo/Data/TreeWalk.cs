using System.Buffers;
using System.IO.Hashing;
using static Throttle.Silo.Data.PageCheck;
using static Throttle.Silo.Data.SqlitePages;

namespace Throttle.Silo.Data;

/// <summary>Visits pages of the table and the index for a <see cref="PageCheck"/>, and requires each row to be in order.</summary>
internal sealed class TreeWalk(PageCheck file)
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
    private bool _isIndex;

    /// <summary>The hashes of the table's keys with their row ids, less those of the index. All walks together must have 0.</summary>
    public ulong Digest { get; private set; }

    /// <summary>The highest version in the table.</summary>
    public long LastVersion { get; private set; }

    /// <summary>Visits the inner pages of a tree, and tells the file its leaves and the bounds between them.</summary>
    public void VisitInnerPages(uint root)
    {
        _isIndex = root == IndexRoot;
        _leafLevel = null;

        // No text has the byte 0xFF.
        file.AddBound(new(0, _isIndex ? [] : null));
        VisitPage(root, level: 0);
        file.AddBound(new(long.MaxValue, _isIndex ? [0xFF] : null));
    }

    public void VisitLeaf(ReadOnlySpan<byte> bytes, Bound lower, Bound upper)
    {
        var page = _levels[0] ??= new(file.Pages.Size);
        bytes.CopyTo(page.Bytes);
        Require(page.IsLeaf);
        _isIndex = lower.Key is not null;
        _lastRowId = lower.RowId;
        _lastKey.ResetWrittenCount();
        _lastKey.Write(lower.Key);
        VisitCells(page, level: 0);
        Require(_isIndex ? _lastKey.WrittenSpan.SequenceCompareTo(upper.Key) < 0 : _lastRowId <= upper.RowId);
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
        file.Claim(number);
        if (level != _leafLevel)
        {
            var page = _levels[level] ??= new(file.Pages.Size);
            Require(file.Pages.TryRead(number, page.Bytes));
            if (!page.IsLeaf)
            {
                VisitCells(page, level);
                VisitPage(page.LastChild, level + 1);
                return;
            }

            Require(_leafLevel is null);
            _leafLevel = level;
        }

        file.AddLeaf(number);
    }

    private void VisitCells(TreePage page, int level)
    {
        page.Begin(_isIndex);
        var count = page.CellCount;
        Require(count > 0);
        for (var i = 0; i < count; i++)
        {
            var start = page.StartOfCell(i);
            var end = page.IsLeaf ? VisitRow(page.Bytes, start) : VisitInnerCell(page.Bytes, start, level);
            page.Claim(start, end);
        }

        page.End();
    }

    /// <returns>The end of the cell.</returns>
    private int VisitInnerCell(byte[] page, int at, int level)
    {
        VisitPage(NumberAt(page, at), level + 1);
        at += sizeof(uint);
        if (_isIndex)
        {
            at = VisitRow(page, at);
            file.AddBound(new(0, _lastKey.WrittenSpan.ToArray()));
        }
        else
        {
            file.AddBound(new(ReadVarint(page, ref at), null));
        }

        return at;
    }

    /// <returns>The end of the cell.</returns>
    private int VisitRow(byte[] page, int at)
    {
        var length = (int)ReadVarint(page, ref at);
        if (!_isIndex)
        {
            var rowId = ReadVarint(page, ref at);
            Require(rowId > _lastRowId);
            _lastRowId = rowId;
        }

        var local = page.AsSpan(at, file.Pages.CountLocalBytes(length, _isIndex));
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
        var valueLength = _isIndex ? 0 : LengthOf(ReadVarint(row, ref at), BlobType);
        Require(at == headLength);

        var key = row.Slice(at, keyLength);
        at += keyLength;
        var number = ReadInteger(row, numberType, ref at);
        Require(at + valueLength == row.Length);

        if (_isIndex)
        {
            Digest = unchecked(Digest - XxHash3.HashToUInt64(key, seed: number));
            Require(key.SequenceCompareTo(_lastKey.WrittenSpan) > 0);
            _lastKey.ResetWrittenCount();
            _lastKey.Write(key);
        }
        else
        {
            Digest = unchecked(Digest + XxHash3.HashToUInt64(key, seed: _lastRowId));
            LastVersion = Math.Max(LastVersion, number);
        }
    }
}
