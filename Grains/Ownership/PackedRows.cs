using System.IO.Compression;
using System.Runtime.InteropServices;
using Orleans.Serialization;

namespace Throttle.Grains.Ownership;

/// <summary>Some rows of one rule and shard, compressed because the silo has no room for them. They never change.</summary>
internal sealed class PackedRows
{
    // Each first call to a packed key unpacks this many.
    private const int MostRows = 128;
    private const int BytesOfObjects = 120;

    // The hash of each key, and then the rows.
    private readonly SpillFile.Piece _bytes;

    private PackedRows(ShardItem[] items, Serializer serializer, SpillFile spill)
    {
        using var packed = new MemoryStream();
        packed.Write(MemoryMarshal.AsBytes<int>(Array.ConvertAll(items, item => HashOf(item.Key))));
        using (var writer = new DeflateStream(packed, CompressionLevel.Optimal))
        {
            writer.Write(serializer.SerializeToArray(items));
        }

        _bytes = spill.Keep(packed.ToArray());
        Count = items.Length;
        Owner = string.Intern(items[0].Owner);
        EndsAt = items.Max(item => item.EndsAt);
    }

    public string Owner { get; }

    /// <summary>The latest <see cref="ShardItem.EndsAt"/>.</summary>
    public long EndsAt { get; }

    public int Count { get; }

    public int BytesInMemory => BytesOfObjects + _bytes.BytesInMemory;

    public static PackedRows[] Pack(IEnumerable<ShardItem> items, Serializer serializer, SpillFile spill) =>
    [
        .. from rule in items.GroupBy(item => item.Owner)
           from some in rule.Chunk(MostRows)
           select new PackedRows(some, serializer, spill),
    ];

    /// <summary>Whether the key may be among the rows.</summary>
    public bool MayHave(string owner, string key)
    {
        if (owner != Owner)
        {
            return false;
        }

        Span<int> hashes = stackalloc int[Count];
        _bytes.Read(0, MemoryMarshal.AsBytes(hashes));
        return hashes.Contains(HashOf(key));
    }

    public ShardItem[] Unpack(Serializer serializer)
    {
        var start = sizeof(int) * Count;
        var packed = new byte[_bytes.Length - start];
        _bytes.Read(start, packed);
        using var reader = new DeflateStream(new MemoryStream(packed), CompressionMode.Decompress);
        using var whole = new MemoryStream();
        reader.CopyTo(whole);
        return serializer.Deserialize<ShardItem[]>(whole.GetBuffer().AsSpan(0, (int)whole.Length))!;
    }

    /// <inheritdoc cref="SpillFile.Piece.Release"/>
    public void Release() => _bytes.Release();

    private static int HashOf(string key) => key.GetHashCode(StringComparison.Ordinal);
}
