using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Buckets;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Keeps a queue of work beyond the end of its activation. The queue is in memory, and in storage if its rule requires it. It is also in
/// the index of queues with work, and can move to another silo.
/// </summary>
internal sealed partial class DurableWork(BucketOwner owner, QueueContext queues) : IAttachedWork, IStoredWork
{
    // The back-off of all deliveries after a failure of storage, or while the silo has lost its cluster.
    private const long BackOffTicks = Ticks.PerSecond;

    private readonly SiloContext _silo = owner.Context.Silo;

    // It stays when the rule moves the work to memory, because it may still be clearing the record when the rule moves the work back.
    private WorkStorage? _storage;
    private Home _home;
    private WorkRecord? _arrived;
    private bool _hasForgotten;
    private long _rememberedUntil;
    private Stay _stay;

    /// <summary>The place of the work.</summary>
    private enum Home
    {
        /// <summary>Memory has the work, if there is any. Storage was not read, and may have earlier work.</summary>
        Unread,

        /// <summary>Only memory has the work.</summary>
        Memory,

        /// <summary>Each change is written to storage.</summary>
        Storage,
    }

    /// <summary>The stages of an activation's stay in memory, in order.</summary>
    private enum Stay
    {
        Awake,

        /// <summary>The activation ends to make room. Its work waits in storage until the index wakes it.</summary>
        Sleeping,

        Ended,
    }

    GrainId IStoredWork.GrainId => owner.Activation.Id;

    WorkQueue? IStoredWork.Work => Queue;

    bool IStoredWork.MayPageLetters => true;

    bool IStoredWork.IsInCluster => owner.Context.Owned.IsOpen;

    /// <summary>The queue's entries in the indexes.</summary>
    public WorkListing Listing { get; } = new(owner.Context.Silo, owner.Key.GrainKey);

    /// <summary>The queue; null before it was loaded.</summary>
    public WorkQueue? Queue { get; private set; }

    /// <summary>The queue, if work may be added and delivered; otherwise null.</summary>
    public WorkQueue? UsableQueue => owner is { Key.Rule: { Limit: QueueSpec, Mode: not RuleMode.Off }, Durable.Bucket: not null } ? Queue : null;

    /// <summary>The queue's share of the silo's memory.</summary>
    public ResidentQueue Resident => field ??= new(
        owner.Key.GrainKey.Contains('/', StringComparison.Ordinal) ? owner.Key.Name : (owner.Key.GrainKey, ""),
        state => owner.Activation.Post(() => GiveWay(state)));

    /// <summary>The older dead letters; null without storage.</summary>
    public LetterPages? StoredLetters => Storage?.Letters;

    /// <summary>The end of a back-off, after which the queue is stored again; 0 if there is none.</summary>
    public long RetryAt { get; set; }

    /// <summary>The instant of the next event; <see cref="Ticks.Never"/> if there is none.</summary>
    public long WakeAt => IsStopping || UsableQueue is not { } queue ? Ticks.Never : RetryAt == 0 ? queue.WakeAt : RetryAt;

    /// <summary>The instant until which the activation must stay. The ids of finished work are kept for a limited time.</summary>
    public long KeptUntil => HasMore ? Ticks.Never : _rememberedUntil;

    /// <summary>Whether no further delivery may start.</summary>
    public bool IsStopping => owner.State == OwnerState.Ended || IsSleeping || _silo.Draining.IsCancellationRequested;

    /// <summary>Whether another cluster has taken the stored queues over.</summary>
    public bool IsOfOtherCluster => Storage is not null && queues.Claim.IsElsewhere;

    /// <summary>Whether there is work that must continue elsewhere when this activation ends.</summary>
    public bool HasMore => _arrived is not null || Queue is { HasWork: true } || (Storage is null && Queue is { FailedCount: > 0 });

    /// <summary>Whether only this activation knows some ids, if only those of finished work.</summary>
    public bool HasIdsInMemory => Storage is null && Queue?.IsEmpty(owner.Now) == false;

    /// <summary>Whether the queue began in memory, and has not looked for work that was stored while its rule was persisted.</summary>
    public bool MayHaveRecord => _stay == Stay.Awake && Queue is not null && _home == Home.Unread;

    /// <summary>Whether the activation ends to make room.</summary>
    public bool IsSleeping => _stay == Stay.Sleeping;

    /// <summary>How the queue counts in the memory of its silo.</summary>
    public QueueState State =>
        _stay == Stay.Ended ? QueueState.Absent
        : Queue is null ? (HasArrivedWithWork ? QueueState.Pinned : QueueState.Absent)
        : !HasMore && HasIdsInMemory ? QueueState.Remembering
        : !HasMore ? QueueState.Idle
        : Storage is null ? QueueState.Pinned
        : QueueState.Stored;

    /// <summary>Whether the queue must be activated again, because it has work or this activation has dropped its state.</summary>
    private bool MustBeWoken => HasMore || _hasForgotten;

    private bool HasArrivedWithWork => _arrived is { Items.Length: > 0 } or { Failed.Length: > 0 };

    private WorkStorage? Storage => _home == Home.Storage ? _storage : null;

    /// <summary>
    /// Whether the queue stays in storage even under a <c>memory</c> rule. Its pages of dead letters may not fit in memory.
    /// </summary>
    private bool KeepsStorage => IsSleeping || StoredLetters is { Count: > 0 };

    private QueueMemory Memory => queues.Memory;

    private string RuleId => owner.Key.Rule?.Id ?? Resident.Rule;

    /// <summary>Returns the state to move to another silo; null if there is none. The new silo reads stored work from storage.</summary>
    public WorkRecord? Pack() =>
        !HasMore && !HasIdsInMemory ? null : Storage is null && Queue is not null ? WorkRecord.From(Queue.Save()) : _arrived ?? new();

    /// <summary>Like <see cref="Pack"/>, but null if storage has the work.</summary>
    public WorkRecord? PackFromMemory() => HasIdsInMemory || HasArrivedWithWork ? Pack() : null;

    /// <summary>Returns a copy of the work that storage lacks; null if there is none.</summary>
    public WorkQueue? CopyFromMemory()
    {
        if (Storage is not null || (Queue?.Save() ?? _arrived?.ToSaved()) is not { } saved)
        {
            return null;
        }

        // The copy is only stored, so any limit will do. Its rule may be gone.
        var copy = WorkQueue.Restore(new(1, new(1, Ticks.PerSecond)), saved, keepsSlots: true);
        return copy.IsEmpty(owner.Now) ? null : copy;
    }

    /// <summary>Receives the state from another silo, and keeps it even if its rule is gone.</summary>
    public void Arrive(WorkRecord work)
    {
        _arrived = work;
        Changed();
        OnRules();
    }

    /// <summary>Follows new rules, which may have started or stopped the queue. Waiting work must not depend on the next call.</summary>
    public void OnRules()
    {
        FollowLimit();
        if (HasMore)
        {
            QueueCall.WakeInBackground(_silo, owner.Key.GrainKey);
        }
    }

    /// <summary>Gives the queue the present numbers of its rule.</summary>
    public void FollowLimit()
    {
        if (owner.Key.Rule is { Limit: QueueSpec } rule && Queue is { } queue)
        {
            queues.Attempt.Inform(queue, rule, Resident.Key);
        }
    }

    /// <summary>Delays the deliveries, because storage does not hold the current state of the queue, or because another silo may own it.</summary>
    public void BackOff()
    {
        using var turn = owner.Enter();
        RetryAt = Ticks.Add(turn.Now, BackOffTicks);
    }

    /// <summary>Whether the queue is in memory or in storage, as the rule requires.</summary>
    public bool IsLoaded(Rule rule) =>
        Queue is not null && (Storage is not null ? rule.IsPersisted() || KeepsStorage : !rule.IsPersisted());

    /// <summary>Loads or creates the queue.</summary>
    public async Task LoadAsync(Rule rule)
    {
        var spec = (QueueSpec)rule.Limit;
        var isPersisted = rule.IsPersisted();
        var mayBeLeft = Queue is null && _arrived is null && owner.Context.Memory.MayHaveStoredQueues;
        var wasStored = _arrived?.Stamp == Guid.Empty;
        if (isPersisted && Storage is null)
        {
            await queues.Claim.RequireAsync();
        }

        if ((isPersisted || mayBeLeft || wasStored) && Storage is null)
        {
            await Memory.ReadAsync(Resident.Rule, () => OpenStorageAsync(spec));
        }

        Queue ??= Restore(spec, _arrived?.ToSaved());
        _arrived = null;
        if (!isPersisted && !KeepsStorage && Storage is { } left)
        {
            MoveTo(Home.Memory, left);
            left.ClearAsync().Ignore();
        }

        if (HasIdsInMemory)
        {
            _rememberedUntil = Ticks.Add(owner.Now, WorkLimits.RememberedTicks);
        }

        FollowLimit();
        Changed();
    }

    /// <summary>Ends the activation to make room. Calls that have begun are still answered.</summary>
    public void Sleep()
    {
        (_stay, _arrived) = (Stay.Sleeping, null);
        Memory.NoteLeaving(owner.Activation.Ended);
        owner.Leave(isIdle: true);
    }

    /// <summary>Stops counting the queue, because its activation has ended, and activates it again if it has work.</summary>
    public void End(DeactivationReasonCode reason)
    {
        // When the silo stops, this is not needed. The queue has moved, or other silos notice that its silo is missing.
        if (MustBeWoken && !IsSleeping && reason != DeactivationReasonCode.ShuttingDown)
        {
            QueueCall.WakeInBackground(_silo, owner.Key.GrainKey);
        }

        _stay = Stay.Ended;
        Measure();
    }

    /// <summary>Marks the queue for writing, after a change that concerns no item.</summary>
    public void Touch() => Storage?.Touch();

    /// <summary>Lets the next write delete a record whose last ids are forgotten.</summary>
    public void TouchIfOutlived()
    {
        if (Storage is { HoldsOnlyIds: true } && Queue?.IsEmpty(owner.Now) == true)
        {
            Storage.Touch();
        }
    }

    /// <summary>Takes stored work to memory, where the rule now keeps its queues. Run it through <see cref="BucketOwner.RunOrJoinLoadAsync"/>.</summary>
    public Task AdoptRecordAsync() => Memory.ReadAsync(Resident.Rule, async () =>
    {
        var storage = new WorkStorage(_silo, this);
        var record = await storage.ReadAsync();
        if (!MayHaveRecord)
        {
            return;
        }

        Queue!.Adopt(record ?? new());
        MoveTo(storage.Letters.Count > 0 ? Home.Storage : Home.Memory, storage);
        if (record is not null)
        {
            Touch();
            var writing = Storage is null ? storage.ClearAsync() : storage.SaveAsync();
            writing.Ignore();
            Listing.OfWork.Suspect();
            Changed();
        }
    });

    /// <summary>Drops the state in memory. Without storage the work stays, but loses its start times.</summary>
    public void Forget()
    {
        if (Storage is not null)
        {
            ForgetStored();
            _rememberedUntil = 0;
        }
        else
        {
            Queue?.Slots.Forget();
        }

        Measure();
    }

    /// <summary>Called after a possible change. It counts the change, keeps the activation, and marks the queue for writing.</summary>
    /// <returns>The changes.</returns>
    public WorkCounts Changed()
    {
        using var turn = owner.Enter();
        var counts = Queue?.TakeCounts() ?? default;
        if (!counts.IsEmpty)
        {
            owner.Context.Instruments.Count(RuleId, counts);
        }

        if (!counts.ChangesNothing)
        {
            Storage?.Touch();
            _rememberedUntil = Ticks.Add(turn.Now, WorkLimits.RememberedTicks);
        }

        Measure();
        return counts;
    }

    /// <summary>Writes the current state to storage, and adds the queue to the index if necessary.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async Task<Failure?> SaveAsync()
    {
        if (Storage is not { IsSaved: false } storage)
        {
            return null;
        }

        // The stored bucket must cover future slots, or the next owner could grant them again. Any other is stored before its delivery.
        var hasFutureSlots = Queue?.Slots.Line is { Count: > 0 } slots && slots.Last > owner.Now;
        var error = hasFutureSlots ? await owner.Durable.EnsureStoredAsync() : null;
        error ??= await storage.SaveAsync().InTimeAsync(_silo, CancellationToken.None);
        if (storage.Letters.Count > 0)
        {
            // Dead letters may have left memory.
            Measure();
        }

        return error;
    }

    /// <summary>
    /// Writes the record once if it was read soon after a silo's loss, because that silo may still store results. If it has, this write
    /// fails. Otherwise that silo's next write fails, which stops its deliveries.
    /// </summary>
    /// <returns>The reason for a failure, or null.</returns>
    /// <remarks>No other cluster may drain the store either.</remarks>
    public async ValueTask<Failure?> ClaimAsync()
    {
        if (Storage is not null && await queues.Claim.CheckAsync() is { } error)
        {
            return error;
        }

        return TouchIfUnclaimed() ? await SaveAsync() : null;
    }

    /// <summary>Lets the next write claim the record, if that is necessary; see <see cref="ClaimAsync"/>.</summary>
    public bool TouchIfUnclaimed()
    {
        if (Storage is not { UnclaimedSince: { } readAt } storage || !owner.Context.Losses.MayStillWriteAt(readAt))
        {
            return false;
        }

        storage.Touch();
        return true;
    }

    /// <summary>Returns the page of the first dead letter, if that must be read to return or to be dropped; otherwise null.</summary>
    public LetterPage? FindDuePage() => Queue?.NeedsOldestLetter(owner.Now) == true ? StoredLetters?.FindAfter(0) : null;

    /// <summary>Reads a page of dead letters.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async Task<Failure?> ReadAsync(LetterPage page)
    {
        var error = Storage is null ? null : await Storage.ReadAsync(page).InTimeAsync(_silo, CancellationToken.None);
        Measure();
        return error;
    }

    /// <summary>Updates storage and the index at the end of an activation whose state is valid.</summary>
    public async Task StoreAtEndAsync(DeactivationReasonCode reason)
    {
        if (HasMore && !IsSleeping)
        {
            // An interrupted delivery has used its slot, which the next silo must not use again.
            Storage?.Touch();
        }

        TouchIfOutlived();
        if (_storage is { } storage && await storage.SaveAsync().InTimeAsync(_silo, CancellationToken.None) is { } error)
        {
            LogUnsaved(_silo.Log, owner.Activation.Id, error);
        }
        else
        {
            await (_storage?.WaitForDeletionsAsync().InTimeAsync(_silo, CancellationToken.None).AsTask() ?? Task.CompletedTask);

            // Without a sweep, only a later activation can delete the record.
            var awaitsDeletion = Storage is { HoldsOnlyIds: true } && !owner.Context.IsStoreSwept;
            if (!MustBeWoken && !awaitsDeletion && !IsSleeping && reason == DeactivationReasonCode.ActivationIdle)
            {
                await Listing.RemoveAsync(Queue, owner.Activation.Id);
            }
        }
    }

    /// <summary>Drops all work at once, and then deletes its record and its entry in the index.</summary>
    public async Task EraseAsync()
    {
        var storage = _storage ?? new(_silo, this);
        MoveTo(Home.Memory, storage);
        Queue = null;
        _arrived = null;
        _hasForgotten = false;
        Listing.Doubt();
        await storage.ReadAsync();
        if ((await storage.ClearAsync() ?? await storage.WaitForDeletionsAsync() ?? await Listing.RemoveAsync(Queue, owner.Activation.Id)) is { } error)
        {
            throw new FailureException(error);
        }
    }

    void IStoredWork.Forget(WorkStorage storage)
    {
        if (ReferenceEquals(storage, Storage))
        {
            ForgetStored();
            owner.Leave();
        }
    }

    /// <summary>Reads the stored queue. If the silo has no room for its work, the queue answers the calls that wait for it, and sleeps again.</summary>
    private async Task OpenStorageAsync(QueueSpec spec)
    {
        var storage = _storage ?? new WorkStorage(_silo, this);
        var record = await storage.ReadAsync();
        if (_home == Home.Memory)
        {
            // The record is older than the queue's move to memory, which had no pages left.
            storage.Letters.Clear();
        }

        Queue ??= HasArrivedWithWork ? Restore(spec, _arrived!.ToSaved()) : null;
        var mustSleep = Queue is null && record is { Items.Count: > 0 } or { Retrying: > 0 } && !Memory.HasRoom(Resident.Rule);
        if (Queue is not null)
        {
            Queue.Adopt(_home == Home.Unread && record is not null ? record : new());
            storage.Touch();
        }

        // A queue with waiting work was added to the index before it was stored. A queue with only failed or finished work may have
        // been removed from it.
        Queue ??= Restore(spec, record);
        _arrived = null;
        MoveTo(Home.Storage, storage);
        if (record is not null)
        {
            Listing.OfWork.Learn(isCertain: record.Items.Count > 0);
        }

        if (record is { Failed.Count: > 0 } or { OlderLetters.Count: > 0 })
        {
            Listing.OfDeadLetters.Learn(isCertain: storage.IsSaved);
        }

        if (mustSleep)
        {
            Sleep();
        }

        Measure();
    }

    private void MoveTo(Home home, WorkStorage? storage)
    {
        _home = home;
        _storage = storage;
        Queue?.Letters.Older = StoredLetters;
    }

    private void ForgetStored()
    {
        Queue = null;
        _hasForgotten = true;
        MoveTo(Home.Unread, null);
    }

    private void Measure() => Memory.Count(
        Resident,
        State,
        Queue?.MemoryBytes ?? _arrived?.Items.Concat(_arrived.Failed).Sum(item => (long)item.Payload.Length) ?? 0,
        hasDeadLetters: (Queue?.FailedCount ?? _arrived?.Failed.Length) > 0);

    private WorkQueue Restore(QueueSpec spec, SavedWork? record)
    {
        var queue = record is null ? new(spec) : WorkQueue.Restore(spec, record, owner.Durable.IsRestored);
        queue.OnFailure = Report;
        queue.OnSlow = reason => queues.Log.WriteSlow(RuleId, reason);
        return queue;
    }

    private void Report(WorkFailureKind kind, WorkItem item, Exception? exception) =>
        queues.Log.Write(new(kind, RuleId, Resident.Key, item, exception));

    /// <summary>Leaves memory for other queues, unless the queue has changed since it was chosen, or something would be lost.</summary>
    private void GiveWay(QueueState chosen)
    {
        if (State != chosen || owner is not { WaitQueue: null, OpenCalls: 0 } || Queue is { HasOpenAttempts: true } || RetryAt > 0)
        {
            return;
        }

        if (chosen == QueueState.Stored)
        {
            Sleep();
        }
        else if (owner.Durable.Storage is not null || owner.Durable.Bucket?.IsFresh(owner.Now) != false)
        {
            owner.Leave(isIdle: true);
        }
    }

    [LoggerMessage(21, LogLevel.Warning, "The work of {Bucket} could not be stored at the end of its activation, so recent deliveries may be repeated: {Reason}")]
    private static partial void LogUnsaved(ILogger log, GrainId bucket, Failure reason);
}
