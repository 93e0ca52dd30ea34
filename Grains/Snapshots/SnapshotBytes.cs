using System.Security.Cryptography;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>The bytes of one snapshot, which may be more than fit into memory.</summary>
internal sealed class SnapshotBytes(SpillFile spill) : IDisposable
{
    private readonly List<SpillFile.Piece> _parts = [];
    private readonly List<long> _starts = [];
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public long Length { get; private set; }

    public string Hash => Convert.ToHexStringLower(_hash.GetCurrentHash());

    public void Append(byte[] part)
    {
        if (part.Length == 0)
        {
            return;
        }

        _parts.Add(spill.Keep(part));
        _starts.Add(Length);
        _hash.AppendData(part);
        Length += part.Length;
    }

    public byte[] Slice(long start, int mostBytes)
    {
        var slice = new byte[Math.Min(mostBytes, Length - start)];
        var free = slice.AsSpan();
        var found = _starts.BinarySearch(start);
        for (var index = found >= 0 ? found : ~found - 1; !free.IsEmpty; index++)
        {
            var skipped = (int)Math.Max(0, start - _starts[index]);
            var copied = Math.Min(_parts[index].Length - skipped, free.Length);
            _parts[index].Read(skipped, free[..copied]);
            free = free[copied..];
        }

        return slice;
    }

    public void Dispose()
    {
        _parts.ForEach(part => part.Release());
        _parts.Clear();
        _hash.Dispose();
    }
}
