using Throttle.Client.Buckets;

namespace Throttle.Grains.Ownership;

/// <summary>All shards of this silo. Safe for concurrent use.</summary>
internal sealed class HostedShards
{
    private readonly Shard[] _shards;
    private long _moves;

    /// <param name="owned">The buckets of the silo.</param>
    /// <param name="isAlone">Whether no other silo can ever join. All shards are then open.</param>
    public HostedShards(OwnedBuckets owned, bool isAlone)
    {
        _shards = [.. Enumerable.Range(0, ShardNumber.Count).Select(number => new Shard(number, owned))];
        Array.ForEach(_shards, shard => shard.Start(isAlone ? ShardState.Open : ShardState.Closed));
    }

    public IReadOnlyList<Shard> All => _shards;

    public long LatestMove => Volatile.Read(ref _moves);

    public Shard this[int number] => _shards[number];

    public Shard Of(string owner, string key) => _shards[ShardNumber.Of(owner, key)];

    public Shard Of(GrainId bucket) => _shards[ShardNumber.OfGrainKey(bucket.Key.AsSpan())];

    /// <summary>Returns the number of a move that has just ended.</summary>
    public long CountMove() => Interlocked.Increment(ref _moves);
}
