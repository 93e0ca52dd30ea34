using System.Security.Cryptography;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>The bytes of one snapshot, which may be more than fit into memory.</summary>
internal sealed class SnapshotBytes(SpillFile spill) : IDisposable
{
    private readonly List<SpillFile.Piece> _parts = [];
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public long Length { get; private set; }

    public string Hash => Convert.ToHexStringLower(_hash.GetCurrentHash());

    public void Append(byte[] part)
    {
        _parts.Add(spill.Keep(part));
        _hash.AppendData(part);
        Length += part.Length;
    }

    public byte[] Slice(long start, int mostBytes)
    {
        var slice = new byte[Math.Min(mostBytes, Length - start)];
        var free = slice.AsSpan();
        foreach (var part in _parts)
        {
            var skipped = (int)Math.Min(start, part.Length);
            var copied = Math.Min(part.Length - skipped, free.Length);
            part.Read(skipped, free[..copied]);
            start -= skipped;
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
