namespace Throttle.Grains.Shards;

/// <summary>Decides which silo hosts the buckets of one shard: the silo on which Orleans activates it. Its key is the shard's number.</summary>
[Alias("throttle.IShardGrain")]
internal interface IShardGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the silo on which the shard is open or opening; null if that silo uses no shards.</summary>
    /// <param name="isByKey">Whether the caller still registers the shard's keys one by one. An open shard then collects its buckets again.</param>
    [Alias("Locate")]
    Task<SiloAddress?> LocateAsync(bool isByKey);
}
