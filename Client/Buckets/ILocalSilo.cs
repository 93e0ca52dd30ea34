using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>The silo in whose process a client runs.</summary>
internal interface ILocalSilo
{
    /// <summary>Whether a bucket is on this silo, as far as the <see cref="KnownBucket.Owner"/> tells.</summary>
    bool Is(int owner);

    /// <summary>Whether this silo has a bucket's shard, and no activation of the bucket.</summary>
    bool IsInactiveEverywhere(string owner, string key);

    /// <summary>Answers plain calls to one bucket without its grain; null if the grain must be asked.</summary>
    Task<BucketReply[]>? TryAskWithoutGrainAsync(RemoteCall[] asks);

    /// <summary>Does the work of <see cref="IBatchGrain.AskEachAsync"/> without a message to that grain.</summary>
    ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience);

    /// <summary>The same for <see cref="ILateReplyGrain.GetLateReplyAsync"/>.</summary>
    Task<BucketReply> GetLateReplyAsync(int silo, Guid id);
}
