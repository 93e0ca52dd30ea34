using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Regions;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Regions;
using Throttle.Grains.Shards;
using Throttle.Grains.Storage;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Buckets;

/// <summary>The services that all buckets of a silo share. Each bucket holds only one reference to them.</summary>
internal sealed class BucketContext(
    IServiceProvider services, SiloContext silo, ClusterLosses losses, HandOver handOver, ThrottleInstruments instruments, OwnedBuckets owned)
{
    private readonly ConcurrentDictionary<BucketOwner, bool> _followers = new();
    private uint _grants;

    /// <summary>The services that all grains of the silo share.</summary>
    public SiloContext Silo { get; } = silo;

    /// <summary>The limits that come with calls. Equal limits are the same object.</summary>
    public CheckedLimits<LimiterSpec> InlineLimits { get; } = new(limit => limit);

    /// <summary>Whether records expire without an activation. In any other store, only the bucket's grain can delete its record.</summary>
    public bool IsStoreSwept { get; } = silo.Options.IsStoreSwept || services.GetService<Storage.IRecords>() is not null;

    public ClusterLosses Losses { get; } = losses;

    public Presumptions Presumptions { get; } = services.GetRequiredService<Presumptions>();

    public SiloMemory Memory => field ??= services.GetRequiredService<SiloMemory>();

    public ShardDirectory Shards => field ??= services.GetRequiredService<ShardDirectory>();

    public ShardHomes Homes => field ??= services.GetRequiredService<ShardHomes>();

    public HandOver HandOver { get; } = handOver;

    /// <summary>Counts permits for other regions; null if the cluster has no region.</summary>
    public RegionReporter? Region { get; } = services.GetService<IPeerExchange>() is null ? null : services.GetRequiredService<RegionReporter>();

    public ThrottleInstruments Instruments { get; } = instruments;

    public DirectUsage DirectUsage => field ??= services.GetRequiredService<DirectUsage>();

    /// <summary>The buckets on this silo.</summary>
    public OwnedBuckets Owned { get; } = owned;

    /// <summary>Ends those that are idle.</summary>
    public IdleBuckets Idle { get; } = services.GetRequiredService<IdleBuckets>();

    /// <summary>The buckets in the store; null if it cannot be read without their grains.</summary>
    public IStoredBuckets? Stored { get; } = services.GetService<IStoredBuckets>();

    /// <summary>Gives a reply with permits its <see cref="BucketReply.GrantNumber"/>.</summary>
    public BucketReply Number(GrainId bucket, in BucketReply reply) =>
        reply.Permits == 0 ? reply : reply with { GrantNumber = GrantNumbers.Of(bucket, Interlocked.Increment(ref _grants)) };

    /// <summary>Registers a bucket that receives new rules at once, not only with its next call, or removes it.</summary>
    public void SetFollowing(BucketOwner owner, bool isFollowing)
    {
        if (isFollowing)
        {
            _followers.TryAdd(owner, true);
        }
        else
        {
            _followers.TryRemove(owner, out _);
        }
    }

    /// <summary>Sends new rules to these buckets. Each handles them on its own scheduler.</summary>
    public void SpreadRules()
    {
        foreach (var (owner, _) in _followers)
        {
            owner.Activation.Post(owner.CatchUpWithRules);
        }
    }
}
