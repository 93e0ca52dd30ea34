using Orleans.Runtime.Placement;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <content>The end of an activation, which stores the bucket or moves it to another silo.</content>
internal abstract partial class BucketGrain
{
    private const string MigrationKey = "throttle.bucket";
    private const string StoppingKey = "throttle.stopping";

    // The stopping silo whose handover counts this bucket: another one until the activation has started, and this one at its end.
    private SiloAddress? _countedBy;

    /// <summary>Lists a bucket that has come from another silo, so that it is counted and can move again before anybody asks it.</summary>
    public virtual Task OnActivateAsync(CancellationToken token)
    {
        _ = Persistence.HasArrived || HasMore ? Context.Owned.Add(GrainKey, Persistence, isMoved: true) : null;
        if (Interlocked.Exchange(ref _countedBy, null) is { } stopping)
        {
            Context.HandOver.CountArrival(stopping);
        }

        return Task.CompletedTask;
    }

    /// <summary>Ends the activation to make room, unless a call has used the bucket since it was chosen.</summary>
    public void LeaveMemory()
    {
        if (Room is null && Persistence.CanLeave(Bucket, Now))
        {
            EndForRoom();
        }
        else if (!_isEnding)
        {
            Context.Owned.Add(GrainKey, Persistence, isMoved: true);
        }
    }

    /// <summary>Ends the activation as if it were idle, so that stored state does not move to another silo.</summary>
    public void EndForRoom() =>
        GrainContext.Deactivate(new(DeactivationReasonCode.ActivationIdle, "The silo needs room for other buckets."), CancellationToken.None);

    /// <inheritdoc cref="Ownership.IOwnedBucket.MoveAsync"/>
    public Task MoveAsync(SiloAddress silo)
    {
        var moving = new TaskCompletionSource<Task>();
        GrainContext.Scheduler.QueueAction(() =>
        {
            var mayMove = !_isEnding && Room is null && this is TokenBucketGrain;
            moving.SetResult(mayMove ? GrainContext.Deactivated : Task.CompletedTask);
            if (mayMove)
            {
                GrainContext.Migrate(new(StringComparer.Ordinal) { [IPlacementDirector.PlacementHintKey] = silo }, CancellationToken.None);
            }
        });
        return moving.Task.Unwrap();
    }

    public async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _isEnding = true;
        Context.Ids.Update(ref _countedIds, null);
        Persistence.TakeBack();
        Context.Owned.Remove(GrainKey, Persistence);
        Room?.Close();

        // After a kill, an error or a second activation, the state in memory may be wrong, or there is no time to store it.
        var isTrusted = !cancellationToken.IsCancellationRequested
            && reason.ReasonCode is not (DeactivationReasonCode.ApplicationError or DeactivationReasonCode.DuplicateActivation);
        await OnEndAsync(isTrusted, reason);
        if (!isTrusted)
        {
            return;
        }

        await Persistence.SettleAsync();
        var mayStay = Persistence.Storage is not null && reason.ReasonCode == DeactivationReasonCode.ActivationIdle;

        // Work in memory also moves while its rule is gone, and so is its bucket.
        if ((HasMore || Bucket?.IsFresh(Now) == false) && !mayStay)
        {
            MoveAway(reason);
        }
    }

    public virtual void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (Persistence.Pack() is { } moved)
        {
            dehydrationContext.TryAddValue(MigrationKey, moved);
            if (_countedBy is not null)
            {
                dehydrationContext.TryAddValue(StoppingKey, _countedBy);
                Context.HandOver.CountPacked();
            }
        }
    }

    public virtual void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        if (rehydrationContext.TryGetValue<MovedBucket>(MigrationKey, out var moved))
        {
            Persistence.Arrive(moved!);
            rehydrationContext.TryGetValue(StoppingKey, out _countedBy);
        }
    }

    private void MoveAway(DeactivationReason reason)
    {
        if (Bucket is not null && Persistence.Storage is null && reason.ReasonCode == DeactivationReasonCode.ShuttingDown)
        {
            _countedBy = Context.HandOver.Self;
            Context.HandOver.CountLeaving();
        }

        if (Context.Silo.HasOtherSilos)
        {
            this.MigrateOnIdle();
        }
    }
}
