using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Ownership;

/// <summary>
/// The row that keeps a <see cref="BucketSnapshot"/> until the key's next owner takes it. Lock it, and check its <see cref="OwnedBucket.Room"/>:
/// without room, it no longer owns the key.
/// </summary>
/// <param name="snapshot">The bucket.</param>
/// <param name="endsAt">See <see cref="EndsAt"/>.</param>
/// <param name="needsGrain">Whether it must then be woken, for its record, for other regions, or to forget its ids.</param>
internal sealed class BucketRow(BucketSnapshot snapshot, long endsAt, bool needsGrain) : OwnedBucket
{
    private const int OwnFactsBytes = 200;

    // The room of every row includes a state of this size.
    private const int UsualStateBytes = 40;

    private bool _hasAnswered;

    public BucketSnapshot Snapshot { get; private set; } = snapshot;

    /// <summary>
    /// The instant from which the row is not needed, or must be woken. A bucket in memory is needed until it is full again.
    /// </summary>
    public long EndsAt { get; private set; } = endsAt;

    /// <summary>The instant of the last call that the row has answered, apart from its first; 0 for none.</summary>
    public long RepeatedAt { get; private set; }

    public override bool IsAsleep => true;

    public override bool HasRecord => Facts.Record is { Exists: true };

    public override string? Caller => Facts.Caller;

    public override long OverridesAt => Facts.OverridesAt;

    public override long WakeAt => needsGrain ? EndsAt : base.WakeAt;

    public override long ContentBytes
    {
        get
        {
            var facts = Facts.AreCommon ? 0 : OwnFactsBytes;
            if (Snapshot.State is Bucket bucket)
            {
                return facts + bucket.ContentBytes;
            }

            // Contents are twice as large once the row wakes, and waking needs no free room.
            var packed = ((byte[])Snapshot.State).Length - UsualStateBytes;
            return facts + (2L * Math.Max(0, packed));
        }
    }

    public override long LastRemaining
    {
        get
        {
            lock (this)
            {
                return Room > 0 ? Snapshot.Unpack().Peek(0, Facts.Owned.Clock.Now).Remaining : 0;
            }
        }
    }

    private BucketFacts Facts => Snapshot.Facts;

    /// <summary>Replaces the bucket by its bytes, which are smaller, if they hold all of it.</summary>
    /// <returns>Whether the row has changed.</returns>
    public bool TryPack()
    {
        if (Snapshot.State is not Bucket { HasWaiting: false } bucket)
        {
            return false;
        }

        Snapshot = Snapshot with { State = bucket.Pack() };
        return true;
    }

    public override bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision)
    {
        lock (this)
        {
            var answers = Answers(terms, permits, now);
            decision = answers ? TakeLocked(permits, now) : default;
            return answers;
        }
    }

    public override bool TryPeekLocked(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        RepeatedAt = _hasAnswered ? now : 0;
        return Answers(terms, permits, now) && Unpack().TryPeek(permits, now, mustBeDurable: false, out decision);
    }

    public override LimiterDecision TakeLocked(long permits, long now)
    {
        var decision = Unpack().Acquire(permits, now);
        EndsAt = Math.Max(EndsAt, Ticks.Add(now, decision.ResetAfterTicks));
        RepeatedAt = _hasAnswered ? now : 0;
        _hasAnswered = true;
        return decision;
    }

    public override bool IsUnstoredBefore(long rulesVersion) =>
        Facts.Home == BucketHome.MustRead || (Facts.Home != BucketHome.Storage && Facts.RulesVersion < rulesVersion);

    public override bool TryEnd(string bucketsId, string key, long now, bool isUrgent)
    {
        if (isUrgent && Facts is { Record.CoversGrants: true, Own: null })
        {
            return true;
        }

        if (needsGrain || now < EndsAt || TryExtend(bucketsId, key, now))
        {
            return false;
        }

        return now - EndsAt >= CollectionAge || (Facts.AreCommon ? Snapshot.Unpack().IsFresh(now) : isUrgent);
    }

    public override ShardItem? ToItem(string owner, string key, long now)
    {
        if (TryEnd(owner, key, now, isUrgent: false))
        {
            return null;
        }

        var bucket = Snapshot.Unpack();
        return new(owner, key, Snapshot.ToWire(bucket.FreshAfter(now)), bucket.Peek(0, now).Remaining, EndsAt, needsGrain);
    }

    /// <summary>Keeps the row if an edit or an override has made its use count for longer.</summary>
    private bool TryExtend(string bucketsId, string key, long now)
    {
        var rules = Facts.Owned.Rules;
        if (Facts.Home == BucketHome.Storage)
        {
            return false;
        }

        if (!rules.Ready.IsCompletedSuccessfully)
        {
            return true;
        }

        var followed = new Followed(Facts.RulesVersion, Facts.OverridesAt);
        if (PlacedRule.Find(rules.Current, bucketsId) is not { } rule
            || !LimitHistory.IsBehind(Facts.Limit, followed, rule, key, Facts.Caller, rules.Overrides, now))
        {
            return false;
        }

        var ticks = LimitHistory.TimeInUse(Snapshot.Unpack(), followed, rule, key, Facts.Caller, rules.Overrides, now);
        if (ticks > 0)
        {
            EndsAt = Ticks.Add(now, ticks);
        }

        return ticks > 0;
    }

    private Bucket Unpack()
    {
        if (Snapshot.State is not Bucket bucket)
        {
            bucket = Snapshot.Unpack();
            Snapshot = Snapshot with { State = bucket };
        }

        return bucket;
    }

    private bool Answers(object terms, long permits, long now)
    {
        if (Room == 0 || !Facts.Allow(terms) || Unpack() is not { HasWaiting: false, Ledger: null } bucket)
        {
            return false;
        }

        // Only an owner finds room for a larger array. The first one is small, and the sweep counts it.
        return bucket.ContentBytes == 0 || !bucket.NeedsRoom(new(permits), now);
    }
}
