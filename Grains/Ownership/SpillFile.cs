using System.Diagnostics.CodeAnalysis;
using Microsoft.Win32.SafeHandles;

namespace Throttle.Grains.Ownership;

/// <summary>Keeps bytes in memory up to a bound, and further ones in a temporary file. Safe for concurrent use.</summary>
/// <remarks>The file has no name, so it ends with the process. If it cannot be written, the bytes stay in memory.</remarks>
/// <param name="mostInMemory">The bound in bytes.</param>
[SuppressMessage("Design", "CA1001", Justification = "The file closes when its last bytes are released.")]
internal sealed class SpillFile(long mostInMemory)
{
    // Released places are used again for bytes of about the same length.
    private const int PlaceUnit = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Stack<long>> _freeByUnits = [];
    private SafeFileHandle? _file;
    private long _end;
    private long _inMemory;
    private int _placesInUse;

    public Piece Keep(byte[] bytes)
    {
        lock (_gate)
        {
            if (_inMemory + bytes.Length > mostInMemory && TryWrite(bytes) is { } offset)
            {
                return new(this, bytes: null, offset, bytes.Length);
            }

            _inMemory += bytes.Length;
            return new(this, bytes, offset: 0, bytes.Length);
        }
    }

    private static int UnitsOf(int length) => (length + PlaceUnit - 1) / PlaceUnit;

    private static SafeFileHandle Create()
    {
        // Only its owner may read such a file.
        var path = Path.GetTempFileName();
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private long? TryWrite(byte[] bytes)
    {
        var offset = TakePlace(UnitsOf(bytes.Length));
        try
        {
            _file ??= Create();
            RandomAccess.Write(_file, bytes, offset);
            return offset;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            FreePlace(offset, UnitsOf(bytes.Length));
            return null;
        }
    }

    private long TakePlace(int units)
    {
        _placesInUse++;
        if (_freeByUnits.TryGetValue(units, out var free) && free.TryPop(out var offset))
        {
            return offset;
        }

        offset = _end;
        _end += (long)units * PlaceUnit;
        return offset;
    }

    private void FreePlace(long offset, int units)
    {
        _placesInUse--;
        if (_placesInUse > 0)
        {
            _freeByUnits.TryAdd(units, []);
            _freeByUnits[units].Push(offset);
            return;
        }

        _file?.Dispose();
        _file = null;
        _end = 0;
        _freeByUnits.Clear();
    }

    /// <summary>Bytes that a <see cref="SpillFile"/> keeps. They never change.</summary>
    internal sealed class Piece(SpillFile home, byte[]? bytes, long offset, int length)
    {
        public int Length => length;

        public int BytesInMemory => bytes?.Length ?? 0;

        /// <summary>Fills a buffer with the bytes from an index on.</summary>
        /// <exception cref="IOException">The disk has failed.</exception>
        public void Read(int start, Span<byte> buffer)
        {
            if (bytes is not null)
            {
                bytes.AsSpan(start, buffer.Length).CopyTo(buffer);
                return;
            }

            for (var done = 0; done < buffer.Length;)
            {
                var read = RandomAccess.Read(home._file!, buffer[done..], offset + start + done);
                done += read > 0 ? read : throw new EndOfStreamException();
            }
        }

        /// <summary>Frees the place. Call it once, after the last read.</summary>
        public void Release()
        {
            lock (home._gate)
            {
                home._inMemory -= BytesInMemory;
                if (bytes is null)
                {
                    home.FreePlace(offset, UnitsOf(length));
                }
            }
        }
    }
}
