using System.Buffers.Binary;
using System.Numerics;
using Microsoft.Win32.SafeHandles;

namespace Throttle.Silo.Data;

/// <summary>The pages of a SQLite database, with the committed changes of its write-ahead log. Either file may be damaged or missing.</summary>
internal sealed class SqlitePages : IDisposable
{
    private const int DefaultSize = 4096;
    private const int LogHead = 32;
    private const int FrameHead = 24;

    private readonly SafeFileHandle? _file;
    private readonly SafeFileHandle? _log;
    private readonly Dictionary<uint, long> _logged = [];

    public SqlitePages(DatabaseFiles files)
    {
        (_file, _log) = (Open(files.Path), Open(files.LogPath));
        var head = Read(_file, 0, 18);
        var size = BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(16)) is var stated and not 1 ? stated : 65_536;
        Size = head.AsSpan().StartsWith(DatabaseFiles.Magic) && size >= 512 && BitOperations.IsPow2(size) ? size : DefaultSize;
        ReadLog();
        Count = _logged.Keys.Append((uint)(_file is null ? 0 : RandomAccess.GetLength(_file) / Size)).Max();
    }

    /// <summary>The size of a page in bytes.</summary>
    public int Size { get; }

    /// <summary>The number of the last page. The first one is 1.</summary>
    public uint Count { get; }

    /// <summary>Whether the pages include changes of the log that SQLite would ignore, because a head is damaged.</summary>
    public bool HasDoubtfulLog { get; private set; }

    public static uint NumberAt(byte[] bytes, int offset) => BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(offset));

    public static long ReadVarint(ReadOnlySpan<byte> bytes, ref int at)
    {
        var value = 0L;
        for (var i = 0; i < 8; i++)
        {
            var next = bytes[at++];
            value = (value << 7) | (next & 0x7FL);
            if (next < 0x80)
            {
                return value;
            }
        }

        return (value << 8) | bytes[at++];
    }

    /// <summary>Returns the bytes of a row that lie in its own page. The rest follows in a chain of overflow pages.</summary>
    public int CountLocalBytes(int length, bool isIndex)
    {
        var most = isIndex ? ((Size - 12) * 64 / 255) - 23 : Size - 35;
        if (length <= most)
        {
            return length;
        }

        var least = ((Size - 12) * 32 / 255) - 23;
        var fitting = least + ((length - least) % (Size - sizeof(uint)));
        return fitting <= most ? fitting : least;
    }

    /// <summary>Returns a page. A missing one is all zeros.</summary>
    public byte[] Read(uint number)
    {
        var page = new byte[Size];
        TryRead(number, page);
        return page;
    }

    /// <summary>Reads a page into a buffer of its size. Safe for concurrent use.</summary>
    public bool TryRead(uint number, Span<byte> page)
    {
        if (_logged.TryGetValue(number, out var offset))
        {
            return RandomAccess.Read(_log!, page, offset) == Size;
        }

        return _file is not null && number > 0 && number <= Count && RandomAccess.Read(_file, page, (number - 1L) * Size) == Size;
    }

    /// <summary>Fills a buffer with consecutive pages. Missing ones are all zeros. Safe for concurrent use.</summary>
    public void ReadMany(uint first, Span<byte> pages)
    {
        var read = _file is null ? 0 : RandomAccess.Read(_file, pages, (first - 1L) * Size);
        pages[read..].Clear();
        for (var number = first; !pages.IsEmpty; number++)
        {
            if (_logged.ContainsKey(number))
            {
                TryRead(number, pages[..Size]);
            }

            pages = pages[Size..];
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _log?.Dispose();
    }

    private static SafeFileHandle? Open(string path) => File.Exists(path) ? File.OpenHandle(path, share: FileShare.ReadWrite) : null;

    private static byte[] Read(SafeFileHandle? file, long offset, int length)
    {
        var bytes = new byte[length];
        _ = file is null ? 0 : RandomAccess.Read(file, bytes, offset);
        return bytes;
    }

    private static (uint, uint) Sum((uint First, uint Second) sum, ReadOnlySpan<byte> bytes, bool isBigEndian)
    {
        for (; !bytes.IsEmpty; bytes = bytes[8..])
        {
            sum.First = unchecked(sum.First + Word(bytes) + sum.Second);
            sum.Second = unchecked(sum.Second + Word(bytes[4..]) + sum.First);
        }

        return sum;

        uint Word(ReadOnlySpan<byte> at) => isBigEndian ? BinaryPrimitives.ReadUInt32BigEndian(at) : BinaryPrimitives.ReadUInt32LittleEndian(at);
    }

    /// <summary>Each frame continues the checksum of the one before. The first frame that does not is a remnant, or was not written whole.</summary>
    private void ReadLog()
    {
        var (head, length, uncommitted) = (Read(_log, 0, LogHead), _log is null ? 0 : RandomAccess.GetLength(_log), new List<(uint Page, long Offset)>());
        var (sum, isBigEndian) = ((NumberAt(head, 24), NumberAt(head, 28)), head[3] % 2 == 1);
        var isHeadWhole = Sum(default, head.AsSpan(0, 24), isBigEndian) == sum;
        for (long offset = LogHead; offset + FrameHead + Size <= length; offset += FrameHead + Size)
        {
            var frame = Read(_log, offset, FrameHead + Size);
            sum = Sum(Sum(sum, frame.AsSpan(0, 8), isBigEndian), frame.AsSpan(FrameHead), isBigEndian);
            if (sum != (NumberAt(frame, 16), NumberAt(frame, 20)))
            {
                return;
            }

            var hasSaltOfHead = frame.AsSpan(8, 8).SequenceEqual(head.AsSpan(16, 8));
            HasDoubtfulLog |= !isHeadWhole || !hasSaltOfHead;
            uncommitted.Add((NumberAt(frame, 0), offset + FrameHead));
            if (NumberAt(frame, 4) > 0)
            {
                uncommitted.ForEach(page => _logged[page.Page] = page.Offset);
                uncommitted.Clear();
            }
        }
    }
}
