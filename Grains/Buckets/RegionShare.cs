using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Regions;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>One bucket's exchange with other regions. They learn of the permits that it grants, and it is charged for theirs.</summary>
internal static class RegionShare
{
    public static HeardCountWire[]? ToWire(HeardCounts? heard) =>
        heard?.All.Select(count => new HeardCountWire(count.Region, count.Count, count.Consumed, count.Returned)).ToArray();

    public static HeardCounts? FromWire(HeardCountWire[]? wire)
    {
        var heard = wire is null ? null : new HeardCounts();
        foreach (var count in wire ?? [])
        {
            heard!.Add(count.Region, count.Count, count.Consumed, count.Returned);
        }

        return heard;
    }

    /// <summary>Returns the bucket's own count of granted permits, for a move to another silo; null for none.</summary>
    public static HeardCountWire? OwnCount(BucketOwner owner) =>
        owner.Context.Region?.Find(owner.Key.Name.RuleId, owner.Key.Name.Key) is { } own ? new("", own.Id, own.Consumed, own.Returned) : null;

    /// <summary>Continues the bucket's own count, which has come from another silo.</summary>
    public static void Adopt(BucketOwner owner, HeardCountWire? own, long now)
    {
        if (own is not null)
        {
            var (ruleId, key) = owner.Key.Name;
            var freshAt = Ticks.Add(now, owner.Durable.Bucket!.FreshAfter(now));
            owner.Context.Region?.Adopt(ruleId, key, (own.Count, own.Consumed, own.Returned), freshAt);
        }
    }

    /// <summary>Charges the bucket for permits that other regions have granted. Permits that were charged before are ignored.</summary>
    /// <returns>The permits that the bucket is now missing; null if its rule is not shared across regions.</returns>
    public static long? Charge(BucketOwner owner, BucketTransaction transaction, ChargeWire[] charges)
    {
        if (owner.Key.Rule is not { AcrossRegions: true })
        {
            return null;
        }

        var (durable, bucket, now, (ruleId, key)) = (owner.Durable, transaction.Bucket, transaction.Now, owner.Key.Name);
        durable.CheckPresumption(now);
        var heard = durable.Listen();
        foreach (var charge in charges)
        {
            var entry = new RegionEntry("", "", charge.Count, 0, 0, charge.Consumed, charge.Returned, charge.Outstanding);
            var presumed = durable.PresumedAt > 0 ? bucket.Run(new MissingOp(), now) : 0;
            var permits = heard.Hear(charge.Region, entry, charge.HasFollowed, presumed);
            bucket.Run(new ChargeOp(permits), now);
        }

        // After a failure the charge stays in memory. The region repeats it, and the bucket then recognizes it and stores it.
        transaction.Record(PendingChange.Of(OpEffect.SaveFirst));
        owner.Context.Region?.Note(ruleId, key, Ticks.Add(now, bucket.Peek(0, now).ResetAfterTicks));
        return bucket.Run(new MissingOp(), now);
    }

    /// <summary>Counts changes that can no longer be undone.</summary>
    public static void Count(BucketOwner owner, List<PendingChange>? changes)
    {
        if (changes is not null && owner is { Key.Rule.AcrossRegions: true, Durable.Bucket: { } bucket })
        {
            foreach (var change in changes)
            {
                Count(owner, change.Taken, bucket.Peek(0, owner.Now).ResetAfterTicks);
            }
        }
    }

    /// <summary>Counts permits that were taken, or that came back if the number is negative.</summary>
    public static void Count(BucketOwner owner, long taken, long resetAfterTicks)
    {
        if (taken != 0 && owner.Key is { Rule.AcrossRegions: true, Name: var (ruleId, key) })
        {
            owner.Context.Region?.Count(ruleId, key, Math.Max(0, taken), Math.Max(0, -taken), Ticks.Add(owner.Now, resetAfterTicks));
        }
    }
}
