using Throttle.Client.Buckets;

namespace Throttle.Grains.Ownership;

/// <summary>All shards of this silo, and whether it takes part in their openings. Safe for concurrent use.</summary>
internal sealed class HostedShards
{
    private readonly Shard[] _shards;
    private Use _use;
    private long _moves;

    /// <param name="owned">The buckets of the silo.</param>
    /// <param name="isAlone">Whether no other silo can ever join. All shards are then open, and need no grains.</param>
    public HostedShards(OwnedBuckets owned, bool isAlone)
    {
        _shards = [.. Enumerable.Range(0, ShardNumber.Count).Select(number => new Shard(number, owned))];
        Array.ForEach(_shards, shard => shard.Start(isAlone ? ShardState.Open : ShardState.Closed));
    }

    private enum Use
    {
        /// <summary>The silo takes part.</summary>
        Now,

        /// <summary>It will, once all silos can.</summary>
        Later,

        /// <summary>It stops, and lets Orleans migrate its activations. No shard may open while they are on their way.</summary>
        Never,
    }

    public IReadOnlyList<Shard> All => _shards;

    public bool IsInUse => _use == Use.Now;

    /// <summary>Whether any shard has ever been <see cref="ShardState.ByKey"/>.</summary>
    public bool HasRegisteredKeys { get; private set; }

    public long LatestMove => Volatile.Read(ref _moves);

    public Shard this[int number] => _shards[number];

    public Shard Of(string owner, string key) => _shards[ShardNumber.Of(owner, key)];

    public Shard Of(GrainId bucket) => _shards[ShardNumber.OfGrainKey(bucket.Key.AsSpan())];

    /// <summary>Returns the number of a move that has just ended.</summary>
    public long CountMove() => Interlocked.Increment(ref _moves);

    /// <summary>Joins a cluster that uses no shards yet. Call it before the silo takes its first call.</summary>
    public void StartByKey()
    {
        StopUsing();
        Array.ForEach(_shards, shard => shard.Start(ShardState.ByKey));
    }

    /// <returns>False if the silo has begun to stop without shards.</returns>
    public bool TryUse() => Interlocked.CompareExchange(ref _use, Use.Now, Use.Later) != Use.Never;

    /// <summary>Takes no part until <see cref="TryUse"/>, because a silo that knows no shards has joined.</summary>
    public void StopUsing()
    {
        HasRegisteredKeys = true;
        Interlocked.CompareExchange(ref _use, Use.Later, Use.Now);
    }

    /// <summary>Decides how the buckets leave a stopping silo.</summary>
    /// <returns>True if they leave with their shards.</returns>
    public bool BeginStop()
    {
        if (Interlocked.CompareExchange(ref _use, Use.Never, Use.Later) != Use.Now)
        {
            return false;
        }

        Array.ForEach(_shards, shard => shard.CloseIfUnused());
        return true;
    }
}
