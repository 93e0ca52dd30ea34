using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Inline;

/// <summary>Moves a bucket to the limit of a call. Every engine uses it.</summary>
/// <remarks>
/// Used permits still count, except in the spaces of protocols whose own servers define a change differently. The space decides, and not the
/// call, so that all callers of a key agree and the messages between silos need no field for it.
/// </remarks>
internal static class InlineChange
{
    /// <summary>The space of redis-cell and throttlecrab. They store only the instant at which a bucket is full.</summary>
    public const string RedisSpace = "redis";

    /// <summary>The space of gubernator. It starts anew under another algorithm, and fills a leaky bucket whose burst changes.</summary>
    public const string GubernatorSpace = "gubernator";

    /// <summary>Changes the limit. A fresh bucket stays fresh, because its owner could have forgotten it already.</summary>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Apply(string space, Bucket bucket, LimiterSpec limit, long now)
    {
        if (space is RedisSpace && limit is GcraSpec && bucket is Bucket<TokenBucketState> { Limiter: Gcra previous, State: var state } level)
        {
            level.ChangeTo(limit, OnChange.KeepUse, now);
            level.State = ((Gcra)level.Limiter).KeepArrivalTime(state, previous, now);
            return level;
        }

        var startsAnew = space is GubernatorSpace
            && (bucket.Spec.Kind != limit.Kind || (limit is TokenBucketSpec && bucket.Spec.Quota.Permits != limit.Quota.Permits));
        return bucket.Follow(limit, startsAnew ? OnChange.Reset : OnChange.KeepUse, now);
    }
}
