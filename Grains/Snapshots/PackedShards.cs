using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Orleans.Serialization;
using Throttle.Core.Buckets;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>Shards as bytes. They are divided into blocks, so that all processors can pack and unpack them.</summary>
/// <remarks>
/// A block is its length and a zlib stream, with the number, the length and the serialized <see cref="ShardPage"/> of each shard.
/// </remarks>
internal static class PackedShards
{
    private const int End = -1;
    private const int ShardsInGroup = 64;
    private const int BucketsForThread = 10_000;
    private const int BytesForThread = 300_000;

    // A block ends after the shard that passes this size. A full heap has no room in one piece for large buffers.
    private const int BlockBytes = 30_000;

    /// <summary>Closes and empties all shards of a silo.</summary>
    /// <returns>The latest version of the rules that a bucket has followed.</returns>
    public static async Task<long> PackAsync(OwnedBuckets owned, SnapshotBytes target, CancellationToken cancellationToken)
    {
        var held = owned.Shards.All.Where(shard => shard.IsHeld).ToList();
        held.ForEach(shard => shard.Close());
        var keys = owned.KeysByShard();
        var rulesVersion = 0L;
        var appending = new Lock();
        var threads = UseThreads(owned.Count / BucketsForThread, cancellationToken);
        await Parallel.ForEachAsync(held.Chunk(ShardsInGroup), threads, PackGroupAsync).ConfigureAwait(false);
        return rulesVersion;

        async ValueTask PackGroupAsync(Shard[] group, CancellationToken token)
        {
            var left = new Queue<Shard>(group);
            while (left.Count > 0)
            {
                var block = await PackBlockAsync(left, keys, owned, token).ConfigureAwait(false);
                lock (appending)
                {
                    target.Append(block.Bytes);
                    rulesVersion = Math.Max(rulesVersion, block.RulesVersion);
                }
            }
        }
    }

    /// <summary>Passes each shard's number and rows to an action, which may run on several threads at once.</summary>
    public static Task UnpackAsync(SnapshotBytes bytes, Serializer serializer, long storedAt, long now, Action<int, ShardPage> restore)
    {
        var threads = UseThreads(bytes.Length / BytesForThread, CancellationToken.None);
        return Parallel.ForEachAsync(Split(bytes), threads, (block, _) =>
        {
            using var reader = new BinaryReader(new ZLibStream(block, CompressionMode.Decompress));
            for (var shard = reader.ReadInt32(); shard != End; shard = reader.ReadInt32())
            {
                var length = reader.ReadInt32();
                var page = serializer.Deserialize<ShardPage>(reader.ReadBytes(length))!;
                if (ClockSetBack.HasHappened(storedAt, now))
                {
                    page = page with { Items = Array.ConvertAll(page.Items, item => SetBack(item, storedAt, now)) };
                }

                restore(shard, page);
            }

            return ValueTask.CompletedTask;
        });
    }

    private static ParallelOptions UseThreads(long wanted, CancellationToken cancellationToken) => new()
    {
        MaxDegreeOfParallelism = (int)Math.Clamp(wanted, 1, Environment.ProcessorCount),
        CancellationToken = cancellationToken,
    };

    private static async Task<(byte[] Bytes, long RulesVersion)> PackBlockAsync(
        Queue<Shard> shards, List<(BucketTable Table, string Key)>[] keys, OwnedBuckets owned, CancellationToken cancellationToken)
    {
        var rulesVersion = 0L;
        var buffer = new ArrayBufferWriter<byte>();
        using var packed = new MemoryStream { Position = sizeof(int) };
        using (var writer = new BinaryWriter(new ZLibStream(packed, CompressionLevel.Fastest, leaveOpen: true)))
        {
            while (packed.Length < BlockBytes && shards.TryDequeue(out var shard))
            {
                var page = await shard.TakeAllAsync(keys[shard.Number]).WaitAsync(cancellationToken).ConfigureAwait(false);
                var now = owned.Clock.Now;
                rulesVersion = Math.Max(rulesVersion, page.Items.Max(item => item.Bucket?.RulesVersion) ?? 0);
                buffer.ResetWrittenCount();
                var items = Array.ConvertAll(page.Items, item => WithoutStoredState(item, now));
                owned.Serializer.Serialize(page with { Items = items }, buffer);
                writer.Write(shard.Number);
                writer.Write(buffer.WrittenCount);
                writer.Write(buffer.WrittenSpan);
            }

            writer.Write(End);
        }

        // Up to half of the stream's own buffer is unused, and a full silo has no memory to spare.
        var bytes = packed.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return (bytes, rulesVersion);
    }

    private static IEnumerable<MemoryStream> Split(SnapshotBytes bytes)
    {
        for (var start = 0L; start < bytes.Length;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes.Slice(start, sizeof(int)));
            start += sizeof(int);
            yield return new(bytes.Slice(start, length));
            start += length;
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
        return item with { Bucket = moved with { State = bucket.Save(), Booked = null, PresumedAt = presumedAt } };
    }
}
