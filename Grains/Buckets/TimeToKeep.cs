using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>Computes the ticks for which a bucket is needed in memory. Call it in a turn of the owner, or after its end.</summary>
internal static class TimeToKeep
{
    /// <summary>An activation stays until the bucket is full again, or briefly if its record outlasts it.</summary>
    /// <param name="owner">The owner.</param>
    /// <param name="now">The current instant in ticks.</param>
    /// <param name="level">The bucket's answer to a request for no permits.</param>
    /// <param name="isInUse">Whether to keep even a full bucket.</param>
    public static long Of(BucketOwner owner, long now, in LimiterDecision level, bool isInUse)
    {
        if (owner.Durable.Bucket is not { } bucket)
        {
            return KeepAlive.None;
        }

        var ticks = bucket.Ledger is null ? level.ResetAfterTicks : bucket.FreshAfter(now);
        ticks = Math.Max(ticks, IfFull(owner, now));
        if (ticks == 0 && !isInUse && bucket.IsFresh(now))
        {
            ticks = KeepAlive.None;
        }

        if (owner.Durable.Storage is not { } storage)
        {
            return ticks;
        }

        if (MayLeaveRecord(owner))
        {
            var longest = owner.Direct.IsSpent(level) ? KeepAlive.OfStoredAndSpent : KeepAlive.OfStored;
            ticks = Math.Min(ticks, longest);
        }
        else if (ticks == Ticks.Never)
        {
            ticks = KeepAlive.OfStoredAndSpent;
        }

        return storage.IsFailing ? Math.Max(ticks, owner.Context.Silo.Options.FlushInterval.Ticks) : ticks;
    }

    /// <summary>Even a full bucket is needed to delete its record later, or while a new one would be presumed used.</summary>
    public static long IfFull(BucketOwner owner, long now)
    {
        if (owner.Durable.Storage is { } storage)
        {
            return storage.TimeToKeepWindow(owner.Durable.Bucket!, now);
        }

        if (owner.Key.Rule is not { } rule)
        {
            return 0;
        }

        var presumptions = owner.Context.Presumptions;
        var lostAt = presumptions.LossOf(owner.Tenancy.Shard);
        return presumptions.TimeLeft(rule, lostAt, now);
    }

    /// <summary>Unless the store is swept, only the grain can delete a record. Regions and queues have further state in memory.</summary>
    private static bool MayLeaveRecord(BucketOwner owner) =>
        owner.Context.IsStoreSwept && owner.Work is null && owner.Key.Rule is not ({ AcrossRegions: true } or { Limit: QueueSpec });
}
