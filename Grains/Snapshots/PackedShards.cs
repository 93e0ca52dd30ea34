using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Orleans.Serialization;
using Throttle.Core.Buckets;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>Shards as bytes. They are divided into blocks, so that all processors can pack and unpack them.</summary>
/// <remarks>
/// A block is its length and a zlib stream, with the number, the length and the serialized <see cref="ShardPage"/> of each shard.
/// </remarks>
/// <param name="Blocks">The blocks. Joining them would need their memory twice.</param>
/// <param name="RulesVersion">The latest version of the rules that a bucket has followed.</param>
internal sealed record PackedShards(byte[][] Blocks, long RulesVersion)
{
    private const int End = -1;
    private const int ShardsInBlock = 64;
    private const int BucketsForThread = 10_000;
    private const int BytesForThread = 300_000;

    public int Length => Blocks.Sum(block => block.Length);

    /// <summary>Closes and empties all shards of a silo.</summary>
    public static async Task<PackedShards> PackAsync(OwnedBuckets owned, Serializer serializer, CancellationToken cancellationToken)
    {
        var held = owned.Shards.All.Where(shard => shard.IsHeld).ToList();
        held.ForEach(shard => shard.Close());
        var keys = owned.KeysByShard();
        var groups = held.Chunk(ShardsInBlock).ToArray();
        var blocks = new PackedShards[groups.Length];
        var threads = UseThreads(owned.Count / BucketsForThread, cancellationToken);
        await Parallel.ForAsync(0, groups.Length, threads, PackGroupAsync).ConfigureAwait(false);
        var rulesVersion = blocks.Select(block => block.RulesVersion).DefaultIfEmpty().Max();
        return new([.. blocks.SelectMany(block => block.Blocks)], rulesVersion);

        async ValueTask PackGroupAsync(int index, CancellationToken token) =>
            blocks[index] = await PackBlockAsync(groups[index], keys, owned.Clock, serializer, token).ConfigureAwait(false);
    }

    /// <summary>Passes each shard's number and rows to an action, which may run on several threads at once.</summary>
    public static Task UnpackAsync(byte[] bytes, Serializer serializer, long storedAt, long now, Action<int, ShardPage> restore)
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

    /// <summary>Copies a part of the blocks, as if they were joined.</summary>
    public byte[] Slice(int start, int mostBytes)
    {
        var slice = new byte[Math.Min(mostBytes, Length - start)];
        var free = slice.AsSpan();
        foreach (var block in Blocks)
        {
            var skipped = Math.Min(start, block.Length);
            var copied = Math.Min(block.Length - skipped, free.Length);
            block.AsSpan(skipped, copied).CopyTo(free);
            start -= skipped;
            free = free[copied..];
        }

        return slice;
    }

    private static ParallelOptions UseThreads(long wanted, CancellationToken cancellationToken) => new()
    {
        MaxDegreeOfParallelism = (int)Math.Clamp(wanted, 1, Environment.ProcessorCount),
        CancellationToken = cancellationToken,
    };

    private static async Task<PackedShards> PackBlockAsync(
        Shard[] shards, List<(BucketTable Table, string Key)>[] keys, MonotonicClock clock, Serializer serializer, CancellationToken cancellationToken)
    {
        var rulesVersion = 0L;
        var buffer = new ArrayBufferWriter<byte>();
        using var packed = new MemoryStream { Position = sizeof(int) };
        using (var writer = new BinaryWriter(new ZLibStream(packed, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var shard in shards)
            {
                var page = await shard.TakeAllAsync(keys[shard.Number]).WaitAsync(cancellationToken).ConfigureAwait(false);
                var now = clock.Now;
                rulesVersion = Math.Max(rulesVersion, page.Items.Max(item => item.Bucket?.RulesVersion) ?? 0);
                buffer.ResetWrittenCount();
                serializer.Serialize(page with { Items = Array.ConvertAll(page.Items, item => WithoutStoredState(item, now)) }, buffer);
                writer.Write(shard.Number);
                writer.Write(buffer.WrittenCount);
                writer.Write(buffer.WrittenSpan);
            }

            writer.Write(End);
        }

        // Up to half of the stream's own buffer is unused, and a full silo has no memory to spare.
        var bytes = packed.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return new([bytes], rulesVersion);
    }

    private static IEnumerable<MemoryStream> Split(byte[] bytes)
    {
        for (var start = 0; start < bytes.Length;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(start));
            start += sizeof(int);
            yield return new(bytes, start, length, writable: false);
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
