using Throttle.Core.Prefetching;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>A bucket that this process has asked recently.</summary>
internal sealed class KnownBucket
{
    private readonly (TokenBucketReferences References, string Owner, string Key) _name;
    private CallFrequency _frequency;
    private BucketPrefetch? _prefetch;
    private int _owner;

    public KnownBucket(IBucketGrain grain) => Grain = grain;

    public KnownBucket(TokenBucketReferences references, string owner, string key) => _name = (references, owner, key);

    /// <summary>The reference to the bucket's grain. Creating one costs about as much as a call, and a batch needs none.</summary>
    public IBucketGrain Grain { get => field ??= _name.References.Create(BucketGrainKey.Of(_name.Owner, _name.Key)); private init; }

    /// <summary>The silo that last answered for the bucket, as a <see cref="BucketReply.Owner"/>; 0 if none has.</summary>
    public int Owner => Volatile.Read(ref _owner);

    /// <summary>The permits that this process has prefetched; null while it does not do that.</summary>
    public BucketPrefetch? Prefetch => Volatile.Read(ref _prefetch);

    /// <inheritdoc cref="CallFrequency.IsOftenAt"/>
    public bool IsAskedOften(long now, bool isTwiceEnough) => _frequency.IsOftenAt(now, isTwiceEnough);

    /// <summary>Learns from a reply which silo owns the bucket.</summary>
    public void Learn(in BucketReply reply)
    {
        // Most replies come from the same silo. Writing would then take the field from the caches of the other processors.
        if (reply.Owner != 0 && reply.Owner != _owner)
        {
            Volatile.Write(ref _owner, reply.Owner);
        }
    }

    /// <summary>Replaces the prefetch, unless another thread has done so.</summary>
    public bool TryReplace(BucketPrefetch? before, BucketPrefetch? after) => Interlocked.CompareExchange(ref _prefetch, after, before) == before;
}
