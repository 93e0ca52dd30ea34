namespace Throttle.Grains.Shards;

/// <summary>Decides which silo hosts the buckets of one shard: the silo on which Orleans activates it. Its key is the shard's number.</summary>
/// <remarks>
/// Only a cluster with a silo of 0.3.0 uses it. Orleans logs and traces each placement, and counts each activation as load.
/// </remarks>
[Alias("throttle.IShardGrain")]
internal interface IShardGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the silo on which the shard is open or opening; null only from a silo of 0.3.0 that has not switched to shards.</summary>
    /// <param name="isByKey">
    /// Whether the caller runs 0.3.0, and has not finished its switch to shards. An open shard then collects its buckets again.
    /// </param>
    [Alias("Locate")]
    Task<SiloAddress?> LocateAsync(bool isByKey);
}
