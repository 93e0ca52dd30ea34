using Throttle.Core.Prefetching;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>A bucket that this process has asked recently.</summary>
internal sealed class KnownBucket
{
    private readonly (TokenBucketReferences References, string Owner, string Key) _name;
    private readonly int[] _silos;
    private readonly int _shard;
    private CallFrequency _frequency;
    private BucketPrefetch? _prefetch;

    /// <summary>Creates a bucket without a shard, such as a queue.</summary>
    public KnownBucket(IBucketGrain grain) => (Grain, _silos) = (grain, new int[1]);

    /// <param name="references">Creates the reference to the grain.</param>
    /// <param name="silos">The silo that last answered for each shard, shared by all buckets.</param>
    /// <param name="owner">The first part of the grain's key.</param>
    /// <param name="key">The client key.</param>
    public KnownBucket(TokenBucketReferences references, int[] silos, string owner, string key) =>
        (_name, _silos, _shard) = ((references, owner, key), silos, ShardNumber.Of(owner, key));

    /// <summary>The reference to the bucket's grain. Creating one costs about as much as a call, and a batch needs none.</summary>
    public IBucketGrain Grain { get => field ??= _name.References.Create(BucketGrainKey.Of(_name.Owner, _name.Key)); private init; }

    /// <summary>The silo that last answered for the bucket's shard, as a <see cref="BucketReply.Owner"/>; 0 if none has.</summary>
    public int Owner => Volatile.Read(ref _silos[_shard]);

    /// <summary>Whether the bucket is a queue, which only Orleans' grain directory can find.</summary>
    public bool LacksShard => _name.References is null;

    /// <summary>Whether the bucket has not answered this process lately, so that it probably needs an activation, and a read if it is stored.</summary>
    public bool IsCold { get; private set; } = true;

    /// <summary>The permits that this process has prefetched; null while it does not do that.</summary>
    public BucketPrefetch? Prefetch => Volatile.Read(ref _prefetch);

    /// <inheritdoc cref="CallFrequency.IsOftenAt"/>
    public bool IsAskedOften(long now, bool isTwiceEnough) => _frequency.IsOftenAt(now, isTwiceEnough);

    /// <summary>Learns from a reply which silo has the bucket's shard.</summary>
    public void Learn(in BucketReply reply)
    {
        // Most replies come from the same silo. Writing would then take the field from the caches of the other processors.
        if (reply.Owner != 0 && (reply.Owner != Owner || IsCold))
        {
            IsCold = false;
            Volatile.Write(ref _silos[_shard], reply.Owner);
        }
    }

    /// <summary>Replaces the prefetch, unless another thread has done so.</summary>
    public bool TryReplace(BucketPrefetch? before, BucketPrefetch? after) => Interlocked.CompareExchange(ref _prefetch, after, before) == before;
}
