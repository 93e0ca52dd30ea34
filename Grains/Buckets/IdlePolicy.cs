using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>Decides whether an owner without calls can leave. Use it only in a turn of the owner.</summary>
internal static class IdlePolicy
{
    // A bucket that must stay is not checked again for this long, unless it is full earlier.
    private const long LongestStay = 60 * Ticks.PerSecond;

    /// <summary>Whether the key loses nothing, and gains nothing, if its owner leaves now.</summary>
    public static bool MayLeave(BucketOwner owner, long now)
    {
        if (owner is not { OpenCalls: 0, WaitQueue: null, State: OwnerState.Unloaded or OwnerState.Ready or OwnerState.Direct, Durable.IsWriting: false })
        {
            return false;
        }

        var durable = owner.Durable;
        if (durable.Bucket is not { } bucket)
        {
            return durable.Arrived is null;
        }

        // Another region may repeat a charge that the bucket must recognize, even when it is full again.
        if (durable.Storage?.IsExact(bucket, now) == false || owner.Key.Rule is { AcrossRegions: true })
        {
            return false;
        }

        return bucket.IsFresh(now) ? MayLeaveFull(owner) : MayLeaveUsed(owner, bucket, now);
    }

    /// <summary>Unlike a new bucket, a full one knows its plan, and the limit to carry over from. It has no record that could keep these.</summary>
    private static bool MayLeaveFull(BucketOwner owner) => owner.Direct.HasPlan
        ? (owner.Durable.Storage is null && owner.Tenancy.MaySleep) || MustMakeRoom(owner)
        : !owner.Tenancy.IsBrief || owner.Context.Idle.IsCrowded;

    private static bool MustMakeRoom(BucketOwner owner) => !owner.Tenancy.IsBrief && owner.Context.Idle.IsOvercrowded;

    private static bool MayLeaveUsed(BucketOwner owner, Bucket bucket, long now)
    {
        // Reservations are neither stored nor packed.
        if (bucket.HasWaiting)
        {
            return false;
        }

        // Ids would make a row large.
        if (owner.Durable.Storage is null)
        {
            return bucket.Ledger is null && owner.Tenancy.MaySleep;
        }

        // The record is only kept for a resting limit. The next owner might not read it, and would forget the use of the present one.
        if (owner.Key.Rule?.IsPersisted() == false && !bucket.IsUnused(now))
        {
            return false;
        }

        // A spent bucket refuses without a read, also while storage fails.
        return !owner.Direct.IsSpent(bucket.Peek(0, now)) || MustMakeRoom(owner);
    }

    /// <summary>Starts the work that lets the owner leave at the next check, or postpones that check.</summary>
    public static void Prepare(BucketOwner owner, long now)
    {
        var durable = owner.Durable;
        if (durable is { Bucket: { } stored, Storage: { IsFailing: false } storage } && !storage.IsExact(stored, now))
        {
            // A write at the end of the activation could not be repeated if it failed.
            storage.FlushAsync().Ignore();
            return;
        }

        if (durable.Arrived is not null && owner.State == OwnerState.Unloaded && owner.Context.Silo.Rules.Ready.IsCompleted)
        {
            owner.Activation.Post(() => LoadAsync(owner).Ignore());
        }

        owner.Direct.BusyUntil = now + Math.Min(durable.Bucket?.FreshAfter(now) ?? LongestStay, LongestStay);
    }

    /// <summary>Loads a bucket that has come from another silo, as its first call would.</summary>
    private static Task LoadAsync(BucketOwner owner) => owner.State != OwnerState.Unloaded ? Task.CompletedTask
        : owner.Key.IsInline ? InlineCalls.AnswerAsync(owner, [InlineCalls.Look], CancellationToken.None).AsTask()
        : owner.ExecuteAsync(new(owner.Context.Silo.Rules.Current.Version), static _ => true, CancellationToken.None).AsTask();
}
