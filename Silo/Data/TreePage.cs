using System.Buffers.Binary;
using static Throttle.Silo.Data.PageCheck;

namespace Throttle.Silo.Data;

/// <summary>A buffer for the pages of a SQLite B-tree. It checks that cells and free blocks fill a page, and do not overlap.</summary>
internal sealed class TreePage(int size)
{
    private const int FreeBlockAt = 1;
    private const int CellCountAt = 3;
    private const int ContentAt = 5;
    private const int FragmentsAt = 7;
    private const int LeafHead = 8;
    private const int InnerHead = 12;
    private const int FreeBlockHead = 4;
    private const int LeafFlag = 8;
    private const int IndexKind = 2;
    private const int TableKind = 5;

    private readonly byte[] _isUsed = new byte[size];
    private int _usedBytes;

    public byte[] Bytes { get; } = new byte[size];

    public bool IsLeaf => (Bytes[0] & LeafFlag) != 0;

    public int CellCount => ShortAt(CellCountAt);

    public uint LastChild => SqlitePages.NumberAt(Bytes, LeafHead);

    private int HeadLength => IsLeaf ? LeafHead : InnerHead;

    /// <summary>Begins with the page that was just read into <see cref="Bytes"/>.</summary>
    public void Begin(bool isIndex)
    {
        Require((Bytes[0] & ~LeafFlag) == (isIndex ? IndexKind : TableKind));
        Require(HeadLength + (2 * CellCount) <= ShortAt(ContentAt));
        Array.Clear(_isUsed);
        _usedBytes = 0;
        Claim(0, ShortAt(ContentAt));
        for (var block = ShortAt(FreeBlockAt); block > 0; block = ShortAt(block))
        {
            var end = block + ShortAt(block + 2);
            var next = ShortAt(block);
            Require(end >= block + FreeBlockHead && (next == 0 || next >= end + FreeBlockHead));
            Claim(block, end);
        }
    }

    public int StartOfCell(int index) => ShortAt(HeadLength + (2 * index));

    public void Claim(int start, int end)
    {
        _isUsed.AsSpan(start..end).Fill(1);
        _usedBytes += end - start;
    }

    /// <summary>Call this after all cells were claimed.</summary>
    public void End()
    {
        Require(_usedBytes + Bytes[FragmentsAt] == size);
        Require(_isUsed.AsSpan().Count((byte)1) == _usedBytes);
    }

    private int ShortAt(int offset) => BinaryPrimitives.ReadUInt16BigEndian(Bytes.AsSpan(offset));
}
