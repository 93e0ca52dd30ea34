using Throttle.Grains.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Lets Orleans migrate a queue's bucket and work to another silo. All other buckets move with their shards.</summary>
internal sealed class QueueMigration(BucketOwner owner)
{
    private const string BucketKey = "throttle.bucket";
    private const string StoppingKey = "throttle.stopping";
    private const string WorkKey = "throttle.work";

    // The stopping silo whose handover counts this bucket: another one until the activation has started, and this one at its end.
    private SiloAddress? _countedBy;

    /// <summary>Asks Orleans to migrate an activation that ends, unless it is empty, or idle and stored.</summary>
    public void MoveIfNeeded(IGrainBase grain, DeactivationReasonCode reason)
    {
        var durable = owner.Durable;

        // Work in memory also moves while its rule is gone, and so is its bucket.
        var isEmpty = !owner.HasWork && durable.Bucket?.IsFresh(owner.Now) != false;
        var staysInStorage = durable.Storage is not null && reason == DeactivationReasonCode.ActivationIdle;
        if (isEmpty || staysInStorage)
        {
            return;
        }

        if (durable is { Bucket: not null, Storage: null } && reason == DeactivationReasonCode.ShuttingDown)
        {
            _countedBy = owner.Context.HandOver.Self;
            owner.Context.HandOver.CountLeaving();
        }

        if (owner.Context.Silo.HasOtherSilos)
        {
            grain.MigrateOnIdle();
        }
    }

    public void Pack(IDehydrationContext context)
    {
        if (BucketLoader.Pack(owner) is { } moved)
        {
            context.TryAddValue(BucketKey, moved);
            if (_countedBy is not null)
            {
                context.TryAddValue(StoppingKey, _countedBy);
                owner.Context.HandOver.CountPacked();
            }
        }

        if (owner.Work!.Pack() is { } work)
        {
            // The new silo activates the grain because of this entry.
            context.TryAddValue(WorkKey, work);
        }
    }

    public void Unpack(IRehydrationContext context)
    {
        if (context.TryGetValue<MovedBucket>(BucketKey, out var moved))
        {
            BucketLoader.Arrive(owner, moved!);
            context.TryGetValue(StoppingKey, out _countedBy);
        }

        if (context.TryGetValue<WorkRecord>(WorkKey, out var work))
        {
            owner.Work!.Arrive(work!);
        }
    }

    /// <summary>Counts the bucket for the stopping silo that has sent it. Call it when the activation has started.</summary>
    public void CountArrival()
    {
        if (_countedBy is { } stopping)
        {
            _countedBy = null;
            owner.Context.HandOver.CountArrival(stopping);
        }
    }
}
