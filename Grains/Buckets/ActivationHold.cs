using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>Keeps an activation in memory until its bucket is full again, also during a forced collection.</summary>
internal struct ActivationHold
{
    /// <summary>The longest time for which one call keeps an activation, in ticks.</summary>
    public const long Longest = 1000 * Ticks.PerDay;

    /// <summary>The time for which a call keeps a bucket that storage holds, too.</summary>
    public const long OfStored = 60 * Ticks.PerSecond;

    // The activation is kept for longer than necessary, so that a busy bucket rarely has to renew this. Direct callers may use the bucket
    // for as long.
    private const long Slack = 30 * Ticks.PerSecond;

    // A stored bucket stays for longer if it is spent, and if it never refills by time.
    private const long OfStoredAndSpent = 3600 * Ticks.PerSecond;

    /// <summary>The activation stays in memory until this instant, and for the slack after it; 0 if nothing keeps it.</summary>
    public long Until { get; private set; }

    /// <summary>Keeps the activation for at least this long.</summary>
    public void Extend(BucketGrain grain, long now, long ticks)
    {
        ticks = Math.Min(ticks, Longest);
        if (Ticks.Add(now, ticks) > Until)
        {
            Until = Ticks.Add(now, ticks + Slack);
            grain.Context.Silo.Runtime.DelayDeactivation(grain.GrainContext, Ticks.ToTimeSpan(ticks + (2 * Slack)));
        }
    }

    /// <summary>Keeps the activation until its bucket is full again, or briefly if its record can outlast it.</summary>
    public void ExtendWhileOwing(BucketGrain grain, long now, long resetAfterTicks) =>
        Extend(grain, now, grain.Persistence.Storage is null ? resetAfterTicks
            : grain.Context.IsStoreSwept && grain.Rule is { AcrossRegions: false, Limit: not QueueSpec }
                ? Math.Min(resetAfterTicks, grain.Bucket?.Peek(0, now).Remaining == 0 ? OfStoredAndSpent : OfStored)
            : resetAfterTicks == Ticks.Never ? OfStoredAndSpent
            : resetAfterTicks);

    /// <summary>Keeps the activation until its bucket is full again, and no longer.</summary>
    public void Update(BucketGrain grain, long now)
    {
        if (grain.Bucket!.IsFresh(now))
        {
            End(grain);
        }
        else
        {
            ExtendWhileOwing(grain, now, grain.Bucket.FreshAfter(now));
        }
    }

    /// <summary>Allows Orleans to collect the activation, unless the grain has further state.</summary>
    public void End(BucketGrain grain)
    {
        if (Until > 0 && !grain.HasMore)
        {
            Until = 0;
            grain.Context.Silo.Runtime.DelayDeactivation(grain.GrainContext, TimeSpan.Zero);
        }
    }
}
