using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Ownership;

/// <summary>Reads the buckets of other processes. Safe for concurrent use.</summary>
internal sealed partial class SnapshotReader(OwnedBuckets owned, ILogger log)
{
    // Stands for the instant of a loss that version 0.3.0 does not name.
    private const long LongAgo = 1;

    private readonly ConditionalWeakTable<LimitWire, LimiterSpec> _limitsOfWires = [];
    private readonly RecentCache<LimiterSpec, LimiterSpec> _limits = new(1_000);

    // Rows with equal instants share their facts.
    private long ThisSecond => owned.Clock.Now / TimeSpan.TicksPerSecond * TimeSpan.TicksPerSecond;

    /// <returns>Null if this version cannot read the bucket.</returns>
    public OwnedBucket? TryReadRow(ShardItem item)
    {
        if (item.Bucket is not null && TryRead(item.Owner, item.Bucket) is { } snapshot)
        {
            return new BucketRow(snapshot, item.EndsAt, item.NeedsGrain);
        }

        return item.Bucket is { IsPersisted: false } ? null : new StoredRow(item.Remaining, item.EndsAt, item.NeedsGrain);
    }

    /// <param name="owner">The first part of the grain's key.</param>
    /// <param name="moved">The bucket.</param>
    /// <returns>Null if this version cannot read the bucket.</returns>
    public BucketSnapshot? TryRead(string owner, MovedBucket moved)
    {
        try
        {
            var packed = BucketFormat.Pack(moved.WholeState ?? moved.State, moved.Use, moved.Booked);
            var snapshot = new BucketSnapshot(owned.Share(FactsOf(owner, moved)), packed);
            var bucket = snapshot.Unpack();
            if (moved.Prefetched is null)
            {
                return snapshot;
            }

            bucket.RestorePrefetched(moved.Prefetched);
            return snapshot with { State = bucket };
        }
        catch (Exception e) when (e is FormatException or ArgumentOutOfRangeException)
        {
            LogUnreadable(log, e, owner);
            return null;
        }
    }

    private static BucketHome HomeOf(string owner, MovedBucket moved, LimiterSpec limit)
    {
        if (moved.IsPersisted)
        {
            return BucketHome.Storage;
        }

        return limit is QueueSpec || BucketGrainKey.IsInline(owner) ? BucketHome.Memory : BucketHome.Unread;
    }

    private BucketFacts FactsOf(string owner, MovedBucket moved)
    {
        var limit = LimitOf(moved.Limit);
        return new(owned, limit, moved.RulesVersion, HomeOf(owner, moved, limit))
        {
            Caller = moved.Caller,
            OverridesAt = moved.OverridesAt ?? ThisSecond,
            PresumedAt = moved.IsPresumed ? Math.Max(LongAgo, moved.PresumedAt) : 0,
            Heard = moved.Heard,
            Own = moved.Own,
            Record = moved.IsPersisted ? new(moved.Etag, moved.HasRecord, moved.IsStored, moved.Pages, moved.Sequence, moved.WrittenAt) : null,
        };
    }

    private LimiterSpec LimitOf(LimitWire wire)
    {
        if (!_limitsOfWires.TryGetValue(wire, out var limit))
        {
            var read = wire.ToSpec();
            limit = _limits.Find(read) ?? _limits.Add(read, read);
            _limitsOfWires.TryAdd(wire, limit);
        }

        return limit;
    }

    [LoggerMessage(3, LogLevel.Error, "This version of Throttle cannot read the state of a bucket of '{Rule}', which came from another silo")]
    private static partial void LogUnreadable(ILogger log, Exception reason, string rule);
}
