namespace Throttle.Client.Shards;

/// <summary>Tells a silo where to send the calls for a shard. A wrong answer only costs a hop.</summary>
internal interface IShardRoutes
{
    /// <summary>Returns an active host; null if none is known.</summary>
    SiloAddress? Find(int shard);
}
