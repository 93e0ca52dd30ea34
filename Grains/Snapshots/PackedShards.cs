using System.Buffers;
using System.IO.Compression;
using Orleans.Serialization;
using Throttle.Core.Buckets;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>The shards of a silo as bytes: a zlib stream with the number, the length and the serialized <see cref="ShardPage"/> of each.</summary>
/// <param name="Bytes">The stream.</param>
/// <param name="RulesVersion">The latest version of the rules that a bucket has followed.</param>
internal sealed record PackedShards(ReadOnlyMemory<byte> Bytes, long RulesVersion)
{
    private const int End = -1;

    /// <summary>Closes and empties all shards of a silo.</summary>
    public static async Task<PackedShards> PackAsync(OwnedBuckets owned, Serializer serializer, CancellationToken cancellationToken)
    {
        var held = owned.Shards.All.Where(shard => shard.IsHeld).ToList();
        held.ForEach(shard => shard.Close());
        var keys = owned.KeysByShard();
        var rulesVersion = 0L;
        var buffer = new ArrayBufferWriter<byte>();
        using var packed = new MemoryStream();
        using (var writer = new BinaryWriter(new ZLibStream(packed, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var shard in held)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var page = await shard.TakeAllAsync(keys[shard.Number]).WaitAsync(cancellationToken).ConfigureAwait(false);
                var now = owned.Clock.Now;
                rulesVersion = Math.Max(rulesVersion, page.Items.Max(item => item.Bucket?.RulesVersion) ?? 0);
                buffer.ResetWrittenCount();
                serializer.Serialize(page with { Items = Array.ConvertAll(page.Items, item => WithoutStoredState(item, now)) }, buffer);
                writer.Write(shard.Number);
                writer.Write(buffer.WrittenCount);
                writer.Write(buffer.WrittenSpan);
            }

            writer.Write(End);
        }

        return new(packed.GetBuffer().AsMemory(0, (int)packed.Length), rulesVersion);
    }

    /// <summary>Reads the shards one by one.</summary>
    public static IEnumerable<(int Shard, ShardPage Page)> Unpack(byte[] bytes, Serializer serializer, long storedAt, long now)
    {
        using var reader = new BinaryReader(new ZLibStream(new MemoryStream(bytes), CompressionMode.Decompress));
        for (var shard = reader.ReadInt32(); shard != End; shard = reader.ReadInt32())
        {
            var page = serializer.Deserialize<ShardPage>(reader.ReadBytes(reader.ReadInt32()))!;
            if (ClockSetBack.HasHappened(storedAt, now))
            {
                page = page with { Items = Array.ConvertAll(page.Items, item => SetBack(item, storedAt, now)) };
            }

            yield return (shard, page);
        }
    }

    /// <summary>An exact record is the better source: an import or a salvage may change it before the next start.</summary>
    private static ShardItem WithoutStoredState(ShardItem item, long now)
    {
        var mustWrite = item.NeedsGrain && item.EndsAt <= now;
        return item.Bucket is { IsReplaceable: true } && !mustWrite ? item with { Bucket = null } : item;
    }

    private static ShardItem SetBack(ShardItem item, long storedAt, long now)
    {
        if (item.Bucket is not { } moved)
        {
            return item;
        }

        var bucket = ClockSetBack.Continue(Bucket.Restore(moved.Limit.ToSpec(), moved.State), storedAt, now);
        var presumedAt = Math.Max(0, moved.PresumedAt - (storedAt - now));
        return item with { Bucket = moved with { State = bucket.Save(), PresumedAt = presumedAt } };
    }
}
