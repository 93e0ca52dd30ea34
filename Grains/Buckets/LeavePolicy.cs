using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using static Throttle.Grains.Buckets.BucketTraits;

namespace Throttle.Grains.Buckets;

/// <summary>Decides whether a bucket leaves its owner, and as what. By leaving, a key must lose nothing and gain nothing.</summary>
internal static class LeavePolicy
{
    // Each call to a row reads and writes all of its ids. Beside more of them, an activation adds little memory.
    private const int MostIdsInRow = 64;

    /// <summary>Decides about an owner. Call it in a turn of the owner, or after its end.</summary>
    public static Departure Decide(LeaveReason reason, BucketOwner owner, long now) =>
        Decide(reason, TraitsOfOwner(owner) | TraitsOfBucket(owner, now));

    public static Departure Decide(LeaveReason reason, BucketTraits traits)
    {
        if ((reason == LeaveReason.Idle && StaysWhileIdle(traits)) || (reason == LeaveReason.Room && !IsReplaceable(traits)))
        {
            return Departure.Stay;
        }

        if (reason == LeaveReason.Fault || !traits.HasAny(Loaded))
        {
            return Departure.Drop;
        }

        // Even a full bucket must move if its record still shows permits that have come back.
        if (reason == LeaveReason.Evicted && traits.HasAny(Unflushed))
        {
            return Departure.Snapshot;
        }

        var isByChoice = reason is LeaveReason.Idle or LeaveReason.Room or LeaveReason.Left;
        if (traits.HasAny(Full))
        {
            return isByChoice && KeepsPlanInRow(traits) ? Departure.Snapshot : Departure.Drop;
        }

        if (!traits.HasAny(Stored) || reason == LeaveReason.Evicted)
        {
            return Departure.Snapshot;
        }

        return isByChoice && traits.HasAny(Spent | Marked) && !traits.HasAny(Roomless) ? Departure.StoredRow : Departure.Drop;
    }

    private static bool StaysWhileIdle(BucketTraits traits)
    {
        // Another region may repeat a charge that the bucket must recognize, even when it is full again.
        if (traits.HasAny(Busy | Awaited | Unflushed | AcrossRegions))
        {
            return true;
        }

        if (!traits.HasAny(Loaded))
        {
            return false;
        }

        var mustMakeRoom = traits.HasAny(Overcrowded) && !traits.HasAny(Brief);
        if (traits.HasAny(Full))
        {
            // Unlike a new bucket, a full one knows its plan, and the limit to carry over from. It has no record that could keep these.
            return traits.HasAny(Planned) ? !KeepsPlanInRow(traits) && !mustMakeRoom : traits.HasAny(Brief) && !traits.HasAny(Crowded);
        }

        if (!traits.HasAny(Stored))
        {
            return traits.HasAny(Reserved | WithLedger) || !traits.HasAny(InOpenShard);
        }

        // The next owner might not read the record of a resting limit. A spent bucket refuses without a read, also while storage fails.
        return traits.HasAny(Reserved | StoredForRest) || (traits.HasAny(Spent) && !mustMakeRoom);
    }

    private static bool IsReplaceable(BucketTraits traits) => traits.HasAny(Full | Durable) && !traits.HasAny(Awaited);

    private static bool FitsRow(Ledger? ledger) => ledger is null or { Resting: null, Pause: null, Ids.All.Count: <= MostIdsInRow };

    private static bool KeepsPlanInRow(BucketTraits traits) => traits.HasFlag(Planned | InOpenShard) && !traits.HasAny(Stored);

    private static BucketTraits TraitsOfOwner(BucketOwner owner)
    {
        var isLoadingOrWriting = owner.State is OwnerState.Loading or OwnerState.Writing || owner.Durable.IsWriting;
        return Busy.If(owner.OpenCalls > 0 || isLoadingOrWriting || owner.HasJustArrived)
            | Awaited.If(owner.WaitQueue is not null || owner.HasWork)
            | Planned.If(owner.Direct.HasPlan)
            | Roomless.If(owner.Direct.Room == 0)
            | InOpenShard.If(owner.Tenancy.MaySleep)
            | Brief.If(owner.Tenancy.IsBrief)
            | Crowded.If(owner.Context.Idle.IsCrowded)
            | Overcrowded.If(owner.Context.Idle.IsOvercrowded);
    }

    private static BucketTraits TraitsOfBucket(BucketOwner owner, long now)
    {
        if (owner.Durable.Bucket is not { } bucket)
        {
            return None;
        }

        var traits = Loaded
            | Full.If(bucket.IsFresh(now) && TimeToKeep.IfFull(owner, now) == 0)
            | Reserved.If(bucket.HasWaiting)
            | WithLedger.If(!FitsRow(bucket.Ledger))
            | AcrossRegions.If(owner.Key.Rule is { AcrossRegions: true });
        if (owner.Durable.Storage is not { } storage)
        {
            return traits;
        }

        // Beyond the first keys of a rule, most stored buckets need no row. Their next owner reads the record if the rule is persisted.
        return traits
            | Stored
            | Spent.If(owner.Direct.IsSpent(bucket.Peek(0, now)))
            | Durable.If(storage.IsDurable(bucket, now))
            | Unflushed.If(!storage.IsExact(bucket, now))
            | StoredForRest.If(owner.Key.Rule?.IsPersisted() == false && !bucket.IsUnused(now))
            | Marked.If(!owner.Context.IsStoreSwept || owner.Key.IsInline || owner.Tenancy.HasFewRows);
    }

    private static BucketTraits If(this BucketTraits trait, bool applies) => applies ? trait : None;

    private static bool HasAny(this BucketTraits traits, BucketTraits any) => (traits & any) != None;
}
