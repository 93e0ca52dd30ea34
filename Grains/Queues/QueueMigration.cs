using Throttle.Grains.Buckets;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Lets Orleans migrate a queue's bucket and work to another silo. All other buckets move with their shards.</summary>
internal sealed class QueueMigration(BucketOwner owner, DurableWork queue, QueueContext queues)
{
    private const string BucketKey = "throttle.bucket";
    private const string StoppingKey = "throttle.stopping";
    private const string WorkKey = "throttle.work";

    // The stopping silo whose handover counts this bucket: another one until the activation has started, and this one at its end.
    private SiloAddress? _countedBy;
    private MovedBucket? _arrived;

    /// <summary>Asks Orleans to migrate an activation that ends, unless it is empty, or idle and stored. The last silo stores it.</summary>
    public void MoveIfNeeded(IGrainBase grain, DeactivationReasonCode reason)
    {
        var durable = owner.Durable;

        // Work in memory also moves while its rule is gone, and so is its bucket.
        var isStop = reason == DeactivationReasonCode.ShuttingDown;
        var keepsIds = reason != DeactivationReasonCode.ActivationIdle && queue.HasIdsInMemory;
        var isEmpty = !owner.HasWork && !keepsIds && durable.Bucket?.IsFresh(owner.Now) != false;
        var staysInStorage = durable.Storage is not null && reason == DeactivationReasonCode.ActivationIdle;
        if (isEmpty || staysInStorage)
        {
            return;
        }

        if (isStop && owner.Context.Memory.TryBeginStoring())
        {
            LeaveForStorage();
            return;
        }

        if (isStop && durable is { Bucket: not null, Storage: null })
        {
            _countedBy = owner.Context.HandOver.Self;
            owner.Context.HandOver.CountLeaving();
        }

        if (!isStop)
        {
            Park();
        }

        if (isStop && owner.Context.Homes.Successors.Length > 0)
        {
            owner.Context.Homes.MoveAway(grain);
        }
        else if (owner.Context.Silo.HasOtherSilos)
        {
            grain.MigrateOnIdle();
        }
    }

    public void Pack(IDehydrationContext context)
    {
        var parked = queues.Parked.Take(owner.Activation.Id);
        if ((parked?.Bucket ?? Capture()) is { } bucket)
        {
            context.TryAddValue(BucketKey, bucket);
            if (_countedBy is not null)
            {
                context.TryAddValue(StoppingKey, _countedBy);
                owner.Context.HandOver.CountPacked();
            }
        }

        if (queue.Pack() is { } work)
        {
            // The new silo activates the grain because of this entry.
            context.TryAddValue(WorkKey, work);
        }
    }

    public void Unpack(IRehydrationContext context)
    {
        if (context.TryGetValue(BucketKey, out _arrived))
        {
            context.TryGetValue(StoppingKey, out _countedBy);
        }

        if (context.TryGetValue<WorkRecord>(WorkKey, out var work))
        {
            queue.Arrive(work!);
        }
    }

    /// <summary>
    /// Continues with a bucket that has arrived, and counts it for its stopping silo. Call it when the activation has started.
    /// </summary>
    public void Begin()
    {
        Unpark();
        if (_arrived is not null && owner.Context.Owned.Reader.TryRead(owner.Key.Name.RuleId, _arrived) is { } snapshot)
        {
            owner.Durable.Restore(snapshot);
        }

        // With its room, it can move again before anybody asks it.
        if (owner.Durable.IsRestored || owner.HasWork)
        {
            owner.Tenancy.TakeRoom();
        }

        _arrived = null;
        if (_countedBy is { } stopping)
        {
            _countedBy = null;
            owner.Context.HandOver.CountArrival(stopping);
        }
    }

    private void Park()
    {
        var work = queue.PackFromMemory();
        var bucket = owner.Durable.Storage is null ? Capture() : null;
        if (work is not null || bucket is not null)
        {
            queues.Parked.Add(owner.Activation.Id, new(bucket, work), owner.Activation.Ended);
        }
    }

    private void Unpark()
    {
        if (owner.HasWork || queues.Parked.Take(owner.Activation.Id) is not { } parked)
        {
            return;
        }

        _arrived ??= parked.Bucket;
        if (parked.Work is { } work)
        {
            queue.Arrive(work);
        }
    }

    private MovedBucket? Capture()
    {
        var now = owner.Now;
        return owner.Durable.Bucket is { } bucket ? owner.Durable.Capture(now).ToWire(bucket.FreshAfter(now)) : null;
    }

    private void LeaveForStorage()
    {
        var work = queue.CopyFromMemory();
        var bucket = owner.Durable.Storage is null ? Capture() : null;
        if (work is not null || bucket is not null)
        {
            queues.Left.Add(owner.Activation.Id, bucket, work);
        }
    }
}
