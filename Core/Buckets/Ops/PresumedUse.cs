using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// The permits that a bucket lacks only because its state was lost, and it started as if it had been spent at that instant.
/// </summary>
internal static class PresumedUse
{
    /// <summary>Returns a bucket that was spent at the loss; null if it would be full by now.</summary>
    public static Bucket? Create(LimiterSpec limit, long lostAt, long now)
    {
        if (lostAt <= 0 || now - lostAt > limit.LongestUseTicks)
        {
            return null;
        }

        var spent = Bucket.CreateSpent(limit, lostAt);
        return spent.IsFresh(now) ? null : spent;
    }

    /// <summary>Returns the instant at which all presumed permits are back; null if they are.</summary>
    public static long? EndOf(LimiterSpec limit, long lostAt, long now) =>
        Create(limit, lostAt, now) is { } spent ? Ticks.Add(now, spent.FreshAfter(now)) : null;

    /// <summary>Counts the permits that a bucket lacks because it has granted them.</summary>
    public static long CountRealUse(Bucket bucket, long lostAt, long now)
    {
        var presumed = Create(bucket.Spec, lostAt, now)?.Run(new MissingOp(), now) ?? 0;
        return Math.Max(0, bucket.Run(new MissingOp(), now) - presumed);
    }

    /// <summary>Gives the presumed permits back, also to resting quotas. Permits that were granted since the loss stay taken.</summary>
    public static void Remove(Bucket bucket, long lostAt, long now)
    {
        foreach (var resting in bucket.Resting?.All ?? [])
        {
            Remove(resting.Bucket, lostAt, now);
        }

        // A new state would forget the instants and the leases that callers were promised.
        var hasPromises = bucket.Spec is SpacingSpec or QueueSpec
            ? bucket.FreshAfter(now) > EndOf(bucket.Spec, lostAt, now) - now
            : bucket.Run(new HoldersOp(), now).Leases.Count > 1;
        if (bucket.IsBalance || hasPromises || Create(bucket.Spec, lostAt, now) is null)
        {
            return;
        }

        var real = Bucket.Create(bucket.Spec, now);
        real.TakeUpTo(CountRealUse(bucket, lostAt, now), now);
        bucket.ContinueFrom(real);
    }
}
