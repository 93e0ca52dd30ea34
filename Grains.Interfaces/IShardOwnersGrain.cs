namespace Throttle.Grains.Interfaces;

/// <summary>Another part of <see cref="IBatchGrain"/> that silos of version 0.4.0 lack.</summary>
[Alias("throttle.IShardOwnersGrain")]
internal interface IShardOwnersGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the silo of each shard, as a <see cref="BucketReply.Owner"/>; 0 if the asked silo does not know it.</summary>
    [Alias("GetOwners")]
    Task<int[]> GetOwnersAsync();
}
