using System.IO.Compression;
using Orleans.Serialization;

namespace Throttle.Grains.Ownership;

/// <summary>Some rows of one rule and shard, compressed because the silo has no room for them. They never change.</summary>
internal sealed class PackedRows
{
    // Each first call to a packed key unpacks this many.
    private const int MostRows = 128;
    private const int BytesOfObjects = 120;

    private readonly byte[] _bytes;
    private readonly int[] _hashes;

    private PackedRows(ShardItem[] items, Serializer serializer)
    {
        using var packed = new MemoryStream();
        using (var writer = new DeflateStream(packed, CompressionLevel.Optimal))
        {
            writer.Write(serializer.SerializeToArray(items));
        }

        _bytes = packed.ToArray();
        _hashes = Array.ConvertAll(items, item => HashOf(item.Key));
        Owner = string.Intern(items[0].Owner);
        EndsAt = items.Max(item => item.EndsAt);
    }

    public string Owner { get; }

    /// <summary>The latest <see cref="ShardItem.EndsAt"/>.</summary>
    public long EndsAt { get; }

    public int Count => _hashes.Length;

    public int Bytes => BytesOfObjects + _bytes.Length + (sizeof(int) * Count);

    public static PackedRows[] Pack(IEnumerable<ShardItem> items, Serializer serializer) =>
        [.. items.GroupBy(item => item.Owner).SelectMany(rule => rule.Chunk(MostRows)).Select(some => new PackedRows(some, serializer))];

    /// <summary>Whether the key may be among the rows.</summary>
    public bool MayHave(string owner, string key) => owner == Owner && _hashes.AsSpan().Contains(HashOf(key));

    public ShardItem[] Unpack(Serializer serializer)
    {
        using var reader = new DeflateStream(new MemoryStream(_bytes), CompressionMode.Decompress);
        using var whole = new MemoryStream();
        reader.CopyTo(whole);
        return serializer.Deserialize<ShardItem[]>(whole.GetBuffer().AsSpan(0, (int)whole.Length))!;
    }

    private static int HashOf(string key) => key.GetHashCode(StringComparison.Ordinal);
}
