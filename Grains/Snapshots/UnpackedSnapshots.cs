using System.Collections.Concurrent;
using Orleans.Serialization;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>
/// Holds the rows of snapshots until they are claimed. If the memory does not suffice, the start thus fails while they are still valid.
/// </summary>
/// <param name="serializer">Reads and packs rows.</param>
/// <param name="spill">Holds packed rows.</param>
/// <param name="memoryBytes">The memory for buckets.</param>
internal sealed class UnpackedSnapshots(Serializer serializer, SpillFile spill, long memoryBytes)
{
    private readonly ConcurrentQueue<(int Shard, ShardPage Page, PackedRows[] Packs)> _shards = new();
    private long _plainBytes;
    private long _packedBytes;

    /// <exception cref="InsufficientMemoryException">The rows do not fit, even though they are packed.</exception>
    public async Task AddAsync(SnapshotEntry entry, SnapshotBytes bytes, long now)
    {
        await PackedShards.UnpackAsync(bytes, serializer, entry.StoredAt, now, Add).ConfigureAwait(false);
        if (_packedBytes > memoryBytes)
        {
            throw new InsufficientMemoryException();
        }
    }

    /// <summary>Passes each shard's rows on, and forgets them.</summary>
    public void MoveTo(Action<int, ShardPage, PackedRows[]> restore)
    {
        while (_shards.TryDequeue(out var next))
        {
            restore(next.Shard, next.Page, next.Packs);
        }
    }

    /// <summary>Forgets the rows that have not been passed on.</summary>
    public void Release() => MoveTo(static (_, _, packs) => Array.ForEach(packs, pack => pack.Release()));

    private static long BytesOf(ShardItem item) =>
        ShardItem.BytesWithoutData + (sizeof(char) * item.Key.Length) + (long)(item.Bucket?.Size ?? 0);

    private void Add(int shard, ShardPage page)
    {
        var bytes = page.Items.Sum(BytesOf);
        if (Interlocked.Add(ref _plainBytes, bytes) < memoryBytes / 4)
        {
            _shards.Enqueue((shard, page, []));
            return;
        }

        var packs = PackedRows.Pack(page.Items.Where(item => !item.NeedsGrain), serializer, spill);
        Interlocked.Add(ref _packedBytes, packs.Sum(pack => pack.BytesInMemory));
        _shards.Enqueue((shard, page with { Items = Array.FindAll(page.Items, item => item.NeedsGrain) }, packs));
    }
}
