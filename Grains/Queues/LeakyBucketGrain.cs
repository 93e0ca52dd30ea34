using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Holds the queued work of one client key under a <c>queue</c> rule, and drains it at the rule's rate. Each item gets a slot, an instant at
/// which to start, when it is enqueued. The timer only wakes the grain: the time alone decides which item is due.
/// </summary>
[GrainType("throttle-leaky-bucket")]
internal sealed class LeakyBucketGrain : BucketGrain, ILeakyBucketGrain, IGrainMigrationParticipant
{
    // The longest wait for a current delivery at the end of the activation. It is real time, because the delivery runs code of the user.
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(5));

    private readonly QueueContext _queues;
    private readonly DurableWork _work;
    private readonly WorkSlots _slots;
    private readonly QueueMigration _migration;
    private readonly CancellationTokenSource _stopping = new();

    // New work that storage may not have yet, with the last call that stores it.
    private readonly Dictionary<string, Task<Failure?>> _unstored = new(StringComparer.Ordinal);

    // Whether an item has expired since the last delivery began.
    private bool _hasExpiry;

    public LeakyBucketGrain(BucketContext context, QueueContext queues)
        : base(context, owner => new DurableWork(owner, queues))
    {
        _queues = queues;
        _work = (DurableWork)Owner.Work!;
        _slots = new(Owner, _work);
        _migration = new(Owner, _work, queues);
    }

    private long Now => Owner.Now;

    private long RulesVersion => Owner.Key.Version;

    public ValueTask<WorkReply> EnqueueAsync(WorkWire work, long rulesVersion, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        var item = work.ToWork();
        Owner.Key.Check(rulesVersion);
        return UseAsync(rulesVersion, EnqueueAsync, cancellationToken);

        async Task<WorkReply> EnqueueAsync(WorkQueue queue)
        {
            if (Owner.Key.Rule is { } rule && !_queues.Attempt.CanProcess(rule))
            {
                return Reply(WorkOutcome.NoProcessor, WorkQueueException.NoProcessor(rule).Message);
            }

            // The item takes the next free slot. It counts as accepted only when storage has it, if the rule is persisted.
            var answer = queue.Enqueue(item, _slots, Now, _queues.Memory.RefusalOf(_work.Resident.Rule, item.Payload.Length));
            _work.Changed();
            if (answer.Status != WorkAnswerStatus.Full && await StoreAsync(queue, item.Id, isNew: answer.Status == WorkAnswerStatus.Queued) is { } error)
            {
                return Failed(error);
            }

            Drain();
            return WorkReply.From(answer, RulesVersion);
        }
    }

    /// <summary>Delivers due work, or writes again after a back-off.</summary>
    /// <remarks>The end of each turn sets the timer to <see cref="DurableWork.WakeAt"/>: the first item's slot, or the back-off's end.</remarks>
    public override void OnTimer()
    {
        using var turn = Owner.Enter();
        if (!Owner.Wake() || _work.WakeAt > turn.Now)
        {
            return;
        }

        if (_work.RetryAt == 0)
        {
            Drain();
        }
        else
        {
            // A new back-off keeps the timer from firing again during the write.
            _work.BackOff();
            SaveAndDrainAsync().Ignore();
        }
    }

    /// <summary>Reserves the caller's slot in the same line as the queued work.</summary>
    public override async ValueTask<BucketReply> AcquireAsync(
        long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        (await PermitCalls.AnswerAsync(Owner, [permits], maxWait, rulesVersion, caller, cancellationToken))[0];

    public ValueTask<WorkReply> CancelAsync(string id, long rulesVersion, CancellationToken cancellationToken) =>
        EditAsync(rulesVersion, queue => queue.Cancel(id, _slots, Now), cancellationToken);

    public async ValueTask<WorkReply> PutBackAsync(string id, long rulesVersion, CancellationToken cancellationToken)
    {
        await UseAsync(rulesVersion, AdoptRecordAsync, cancellationToken);
        return await EditAsync(rulesVersion, queue => queue.PutBack(id, _slots, Now), cancellationToken);
    }

    public async ValueTask<WorkReply> RemoveFailedAsync(string id, long rulesVersion, CancellationToken cancellationToken)
    {
        await UseAsync(rulesVersion, AdoptRecordAsync, cancellationToken);
        return await EditAsync(rulesVersion, queue => queue.RemoveFailed(id, Now), cancellationToken);
    }

    public ValueTask<QueueReply> InspectQueueAsync(long rulesVersion, CancellationToken cancellationToken) =>
        InspectAsync(rulesVersion, withFailed: false, cancellationToken);

    public async ValueTask<QueueReply> ListFailedAsync(long rulesVersion, CancellationToken cancellationToken)
    {
        if (await UseAsync(rulesVersion, AdoptRecordAsync, cancellationToken) is { Outcome: WorkOutcome.Done } && !_work.MayHaveRecord)
        {
            // The index may list the queue although it has no dead letters. It is then removed at the end.
            _work.Listing.OfDeadLetters.Suspect();
        }

        return await InspectAsync(rulesVersion, withFailed: true, cancellationToken);
    }

    public async ValueTask<WorkReply> WakeAsync(long rulesVersion, CancellationToken cancellationToken)
    {
        if (_work.State != QueueState.Absent)
        {
            return await UseAsync(rulesVersion, ResumeAsync, cancellationToken);
        }

        var reply = await _queues.Memory.TryWakeAsync(_work.Resident.Rule, () => UseAsync(rulesVersion, ResumeAsync, cancellationToken), cancellationToken);
        if (reply is null && _work.State == QueueState.Absent && Owner.OpenCalls == 0)
        {
            _work.Sleep();
        }

        return reply ?? Reply(WorkOutcome.Full);
    }

    public void OnDehydrate(IDehydrationContext dehydrationContext) => _migration.Pack(dehydrationContext);

    public void OnRehydrate(IRehydrationContext rehydrationContext) => _migration.Unpack(rehydrationContext);

    protected override void OnBegin() => _migration.Begin();

    protected override void OnStored(DeactivationReasonCode reason) => _migration.MoveIfNeeded(this, reason);

    protected override async Task OnEndAsync(bool isTrusted, DeactivationReasonCode reason)
    {
        await _stopping.CancelAsync();
        if (isTrusted)
        {
            await _work.Delivering.WaitAsync(Patience, Context.Silo.RealTime, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await _work.StoreAtEndAsync(reason);
        }

        _work.End(reason);
    }

    /// <summary>Delivers the first item if its slot has come. One item is delivered at a time. The end of the turn sets the timer.</summary>
    private void Drain()
    {
        using var turn = Owner.Enter();
        if (_work.RetryAt > turn.Now || _work.IsStopping || _work.UsableQueue is not { } queue)
        {
            return;
        }

        if (!Context.Owned.IsOpen)
        {
            // Another silo may own the queue by now, and may have delivered newer work.
            _work.BackOff();
            return;
        }

        var item = queue.Next(_slots, turn.Now);
        var hasChanged = _work.Changed();
        _hasExpiry |= hasChanged;
        if (item is not null)
        {
            _work.Delivering = DeliverAsync(Owner.Key.Rule!, queue, item);
        }
        else if (hasChanged)
        {
            // An item has expired.
            SaveAndDrainAsync().Ignore();
        }
    }

    private async Task DeliverAsync(Rule rule, WorkQueue queue, WorkItem item)
    {
        // Any call can start a delivery, even that of another tenant. Its context ends here, and returns when this method yields.
        RequestContext.Clear();

        // Slots that replace others must be stored before they are used.
        var result = (!_hasExpiry || await StoreExpiryAsync(queue)) && await Owner.Durable.EnsureStoredAsync() is null ? await ProcessAsync(rule, item) : null;
        if (!ReferenceEquals(queue, _work.Queue))
        {
            return;
        }

        if (_queues.Attempt.End(queue, rule, item, result, Now))
        {
            _work.Changed();
            await SaveAndDrainAsync();
        }
        else
        {
            _work.BackOff();
        }
    }

    /// <summary>Without this write, the next owner could deliver an expired item after a later one, if the max-age has grown by then.</summary>
    private async ValueTask<bool> StoreExpiryAsync(WorkQueue queue)
    {
        _hasExpiry = false;
        var isStored = await _work.SaveAsync() is null;
        _hasExpiry |= !isStored;
        queue.DropDueSlots(Now);
        return isStored;
    }

    /// <summary>Runs the processor on the thread pool, without the ambient values of any caller. Blocking code there delays no call of the grain.</summary>
    private Task<WorkResult?> ProcessAsync(Rule rule, WorkItem item)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => _queues.Attempt.MakeAsync(rule, _work.Resident.Key, item, _stopping.Token).AsTask(), CancellationToken.None);
        }
    }

    /// <summary>Stores the queue, and continues with the deliveries. They wait while this fails.</summary>
    private async Task SaveAndDrainAsync()
    {
        if (await _work.SaveAsync() is not null)
        {
            _work.BackOff();
            return;
        }

        _work.RetryAt = 0;
        Owner.CatchUpWithRules();
        Drain();
    }

    /// <summary>
    /// Stores accepted work. If this fails, new work leaves the queue again. But if its caller has repeated the call meanwhile, the last call decides.
    /// </summary>
    /// <returns>The reason for a failure, or null.</returns>
    private async Task<Failure?> StoreAsync(WorkQueue queue, string id, bool isNew)
    {
        var storing = _work.SaveAsync();
        if (isNew || _unstored.ContainsKey(id))
        {
            _unstored[id] = storing;
        }

        var error = await storing;
        if (error is null || (_unstored.TryGetValue(id, out var last) && ReferenceEquals(last, storing)))
        {
            _unstored.Remove(id);
            if (error is not null && ReferenceEquals(queue, _work.Queue))
            {
                queue.Cancel(id, _slots, Now);
                _work.Changed();
            }
        }

        return error;
    }

    private async Task<WorkReply> ResumeAsync(WorkQueue queue)
    {
        _work.TouchIfOutlived();

        // A record of version 0.2.0 may have to enter the index of dead letters.
        _work.SaveAsync().Ignore();
        Drain();
        if (await AdoptRecordAsync(queue) is { Outcome: WorkOutcome.Failed } failed)
        {
            return failed;
        }

        _work.Listing.OfWork.Suspect();
        return Reply(_work.IsSleeping ? WorkOutcome.Full : WorkOutcome.Done);
    }

    /// <summary>Continues with work that was stored before the rule moved its queues to memory. Other calls do not wait for this.</summary>
    private async Task<WorkReply> AdoptRecordAsync(WorkQueue queue)
    {
        while (_work.MayHaveRecord)
        {
            if (await Owner.RunOrJoinLoadAsync(_ => _work.AdoptRecordAsync()).InTimeAsync(Context.Silo, CancellationToken.None) is { } error)
            {
                return Failed(error);
            }

            Drain();
        }

        return Reply(WorkOutcome.Done);
    }

    private ValueTask<WorkReply> EditAsync(long rulesVersion, Func<WorkQueue, WorkEdit> edit, CancellationToken cancellationToken) => UseAsync(
        rulesVersion,
        async queue =>
        {
            var done = edit(queue);
            _work.Changed();
            if (done == WorkEdit.Done && await _work.SaveAsync() is { } error)
            {
                // The edit is applied in memory, and the next write stores it.
                _work.BackOff();
                return Failed(error);
            }

            Drain();
            return WorkReply.From(done, RulesVersion);
        },
        cancellationToken);

    private async ValueTask<QueueReply> InspectAsync(long rulesVersion, bool withFailed, CancellationToken cancellationToken)
    {
        QueueReply? seen = null;
        var reply = await UseAsync(rulesVersion, Inspect, cancellationToken);
        return seen ?? new() { Outcome = reply.Outcome, Reason = reply.Reason, RulesVersion = reply.RulesVersion };

        Task<WorkReply> Inspect(WorkQueue queue)
        {
            seen = QueueReply.From(queue.Inspect(Now), RulesVersion);
            seen = withFailed ? seen with { FailedItems = [.. queue.ListFailed().Select(WorkItemWire.From)] } : seen;
            return Task.FromResult(Reply(WorkOutcome.Done));
        }
    }

    /// <summary>Loads the bucket and its work, and begins to use the queue without an await in between.</summary>
    private async ValueTask<WorkReply> UseAsync(long rulesVersion, Func<WorkQueue, Task<WorkReply>> use, CancellationToken cancellationToken)
    {
        using var call = Admit();
        var (used, failure) = await Owner.ExecuteAsync(new(rulesVersion), _ => _work.UsableQueue is { } queue ? use(queue) : null, cancellationToken);
        if (failure is { } failed)
        {
            var outcome = failed.Status == BucketStatus.Stale ? WorkOutcome.Stale : WorkOutcome.Failed;
            return new() { Outcome = outcome, Reason = failed.Error, RulesVersion = failed.RulesVersion };
        }

        return used is null ? Reply(Owner.Key.Rule?.Limit is QueueSpec ? WorkOutcome.IsOff : WorkOutcome.NoQueue) : await used;
    }

    private WorkReply Reply(WorkOutcome outcome, string? reason = null) => new() { Outcome = outcome, Reason = reason, RulesVersion = RulesVersion };

    private WorkReply Failed(Failure error) => Reply(WorkOutcome.Failed, error.ToString());
}
