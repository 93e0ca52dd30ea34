using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Holds the queued work of one client key under a <c>queue</c> rule, and drains it at the rule's rate. Each item gets a slot, an
/// instant at which to start, when it is enqueued. The timer only wakes the grain: the time alone decides which item is due.
/// </summary>
[GrainType("throttle-leaky-bucket")]
internal sealed class LeakyBucketGrain : BucketGrain, ILeakyBucketGrain, IBulkWorkGrain, IAdoptingGrain, IGrainMigrationParticipant
{
    private readonly QueueContext _queues;
    private readonly DurableWork _work;
    private readonly WorkSlots _slots;
    private readonly QueueMigration _migration;
    private readonly QueueDrain _drain;

    // New work that storage may not have yet, with the last call that stores it.
    private readonly Dictionary<string, Task<Failure?>> _unstored = new(StringComparer.Ordinal);

    public LeakyBucketGrain(BucketContext context, QueueContext queues)
        : base(context, owner => new DurableWork(owner, queues))
    {
        _queues = queues;
        _work = (DurableWork)Owner.Work!;
        _slots = new(Owner, _work);
        _migration = new(Owner, _work, queues);
        _drain = new(Owner, _work, _slots, queues.Attempt);
    }

    private long Now => Owner.Now;

    private long RulesVersion => Owner.Key.Version;

    public ValueTask<WorkReply> EnqueueAsync(WorkWire work, long rulesVersion, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        var item = work.ToWork();
        Owner.Key.Check(rulesVersion);
        return UseAsync(rulesVersion, FindPage, RefreshAndEnqueueAsync, cancellationToken);

        LetterPage? FindPage() => _work.StoredLetters?.FindUnread(item.Id);

        async Task<WorkReply> RefreshAndEnqueueAsync(WorkQueue queue)
        {
            _work.FollowLimit();
            if (!queue.NeedsNewReading(Now))
            {
                return await EnqueueAsync(queue);
            }

            await _drain.RefreshGateAsync(queue, cancellationToken);
            return await UseAsync(rulesVersion, FindPage, EnqueueAsync, cancellationToken);
        }

        async Task<WorkReply> EnqueueAsync(WorkQueue queue)
        {
            if (Owner.Key.Rule is { } rule && !_queues.Attempt.CanProcess(rule))
            {
                return Reply(WorkOutcome.NoProcessor, WorkQueueException.NoProcessor(rule).Message);
            }

            // The item takes the next free slot. It counts as accepted only when storage has it, if the rule is persisted.
            var answer = queue.Enqueue(item, _slots, Now, _queues.Memory.RefusalOf(_work.Resident.Rule, item.Payload.Length));
            _work.Changed();
            var isNew = answer.Status == WorkAnswerStatus.Queued;
            if (answer.Status != WorkAnswerStatus.Full && await StoreAsync(queue, item.Id, isNew) is { } error)
            {
                return Failed(error);
            }

            _drain.Continue();
            return WorkReply.From(answer, RulesVersion);
        }
    }

    /// <summary>Delivers due work, or writes again after a back-off.</summary>
    /// <remarks>The end of each turn sets the timer to <see cref="DurableWork.WakeAt"/>: the next slot, or the back-off's end.</remarks>
    public override void OnTimer()
    {
        using var turn = Owner.Enter();
        if (!Owner.Wake() || _work.WakeAt > turn.Now)
        {
            return;
        }

        if (_work.RetryAt == 0)
        {
            _drain.Continue();
        }
        else
        {
            // A new back-off keeps the timer from firing again during the write.
            _work.BackOff();
            _drain.SaveAndContinueAsync().Ignore();
        }
    }

    /// <summary>Reserves the caller's slot in the same line as the queued work.</summary>
    public override async ValueTask<BucketReply> AcquireAsync(
        long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        (await PermitCalls.AnswerAsync(Owner, [permits], maxWait, rulesVersion, caller, cancellationToken))[0];

    /// <summary>A reset also ends the receiver's pause, and lets waiting work go at once.</summary>
    public override async ValueTask<OpReply> RunAsync(OpWire op, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        var reply = await base.RunAsync(op, rulesVersion, caller, cancellationToken);
        var received = op.ToOp();
        var isFirstReset = reply.Status == BucketStatus.Answered && received.Op switch
        {
            ResetOnceOp once => !reply.ToAnswer(once).Value.IsRepeated,
            _ => received.Op is ResetOp,
        };
        if (isFirstReset && _work.Queue is { } queue)
        {
            reply = queue.Resume(Now) ? BucketOps.WasUsed(received, reply.RulesVersion) : reply;
            _work.Touch();
            await _drain.SaveAndContinueAsync();
        }

        return reply;
    }

    public ValueTask<WorkReply> CancelAsync(string id, long rulesVersion, CancellationToken cancellationToken) =>
        UseAsync(rulesVersion, queue => StoreEditAsync(queue.Cancel(id, _slots, Now)), cancellationToken);

    public ValueTask<WorkReply> PutBackAsync(string id, long rulesVersion, CancellationToken cancellationToken) =>
        EditLetterAsync(id, rulesVersion, queue => queue.PutBack(id, _slots, Now), cancellationToken);

    public ValueTask<WorkReply> RemoveFailedAsync(string id, long rulesVersion, CancellationToken cancellationToken) =>
        EditLetterAsync(id, rulesVersion, queue => queue.RemoveFailed(id, Now), cancellationToken);

    public async ValueTask<QueueReply> EditAllAsync(int edit, long rulesVersion, CancellationToken cancellationToken)
    {
        var count = 0;
        var reply = await UseAsync(rulesVersion, AdoptRecordAsync, cancellationToken);
        if (reply.Outcome == WorkOutcome.Done)
        {
            reply = await UseAsync(rulesVersion, _drain.DropOverdue, EditAsync, cancellationToken);
        }

        return QueueReplyOf(reply) with { Length = count };

        async Task<WorkReply> EditAsync(WorkQueue queue)
        {
            var wasIdle = _work.State == QueueState.Idle;
            count = queue.Apply((BulkEdit)edit, _slots, Now);
            _work.Touch();
            var lacksRoom = wasIdle && _work.State == QueueState.Stored && !_queues.Memory.HasRoom(_work.Resident.Rule);
            if (lacksRoom && await _work.SaveAsync() is null && !queue.IsBusy)
            {
                _work.Sleep();
            }

            return await StoreEditAsync(WorkEdit.Done);
        }
    }

    public ValueTask<QueueReply> InspectQueueAsync(long rulesVersion, CancellationToken cancellationToken) =>
        InspectAsync(rulesVersion, _drain.DropOverdue, _ => [], cancellationToken);

    public async ValueTask<QueueReply> ListFailedAsync(long rulesVersion, CancellationToken cancellationToken)
    {
        if (await UseAsync(rulesVersion, AdoptRecordAsync, cancellationToken) is { Outcome: WorkOutcome.Done } && !_work.MayHaveRecord)
        {
            // The index may list the queue although it has no dead letters. It is then removed at the end.
            _work.Listing.OfDeadLetters.Suspect();
        }

        // Each step puts the letters of one more page in front.
        var newest = new LetterReply();
        var reply = await InspectAsync(rulesVersion, _drain.DropOverdue, queue => newest.Prepend(queue.ListFailed()), cancellationToken);
        var count = reply.Failed;
        while (reply.Outcome == WorkOutcome.Done && newest.HasRoom && FindPage() is not null)
        {
            reply = await InspectAsync(rulesVersion, FindPage, _ => newest.Prepend(FindPage()?.Letters ?? []), cancellationToken);
        }

        return reply with { Failed = count };

        LetterPage? FindPage() => _work.StoredLetters?.FindBefore(newest.OldestAt);
    }

    public ValueTask<QueueReply> ReadFailedAsync(long failedAfter, long rulesVersion, CancellationToken cancellationToken)
    {
        return InspectAsync(rulesVersion, FindPage, ListNext, cancellationToken);

        LetterPage? FindPage() => _work.StoredLetters?.FindAfter(failedAfter);

        IEnumerable<WorkItem> ListNext(WorkQueue queue)
        {
            var stored = FindPage()?.Letters.Where(letter => letter.FailedAt > failedAfter);
            return LetterReply.TakeFitting(stored ?? queue.Letters.ListRecent(failedAfter));
        }
    }

    public async ValueTask<WorkReply> WakeAsync(long rulesVersion, CancellationToken cancellationToken)
    {
        if (_work.State != QueueState.Absent)
        {
            return await UseAsync(rulesVersion, ResumeAsync, cancellationToken);
        }

        var reply = await _queues.Memory.TryWakeAsync(
            _work.Resident.Rule, () => UseAsync(rulesVersion, ResumeAsync, cancellationToken), cancellationToken);
        if (reply is null && _work.State == QueueState.Absent && Owner.OpenCalls == 0)
        {
            _work.Sleep();
        }

        return reply ?? Reply(WorkOutcome.Full);
    }

    public ValueTask<WorkReply> AdoptAsync(WorkRecord work) => UseAsync(
        rulesVersion: 0,
        queue =>
        {
            queue.Adopt(work.ToSaved());
            _work.Touch();
            return StoreEditAsync(WorkEdit.Done);
        },
        CancellationToken.None);

    public void OnDehydrate(IDehydrationContext dehydrationContext) => _migration.Pack(dehydrationContext);

    public void OnRehydrate(IRehydrationContext rehydrationContext) => _migration.Unpack(rehydrationContext);

    protected override void OnBegin() => _migration.Begin();

    protected override void OnStored(DeactivationReasonCode reason) => _migration.MoveIfNeeded(this, reason);

    protected override async Task OnEndAsync(bool isTrusted, DeactivationReasonCode reason)
    {
        await _drain.StopAsync(waitsForDeliveries: isTrusted);
        if (isTrusted)
        {
            await _work.StoreAtEndAsync(reason);
        }

        _work.End(reason);
    }

    private static QueueReply QueueReplyOf(WorkReply reply) =>
        new() { Outcome = reply.Outcome, Reason = reply.Reason, RulesVersion = reply.RulesVersion };

    /// <summary>
    /// Stores accepted work. If this fails, new work leaves the queue again. But if its caller has repeated the call meanwhile,
    /// the last call decides.
    /// </summary>
    /// <returns>The reason for a failure, or null.</returns>
    private async Task<Failure?> StoreAsync(WorkQueue queue, string id, bool isNew)
    {
        // A repeat changes nothing. But a lost silo whose write of the item has failed may still take it out of the record.
        _work.TouchIfUnclaimed();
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
        _drain.Continue();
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
            var adopting = Owner.RunOrJoinLoadAsync(_ => _work.AdoptRecordAsync());
            if (await adopting.InTimeAsync(Context.Silo, CancellationToken.None) is { } error)
            {
                return Failed(error);
            }

            _drain.Continue();
        }

        return Reply(WorkOutcome.Done);
    }

    private async ValueTask<WorkReply> EditLetterAsync(
        string id, long rulesVersion, Func<WorkQueue, WorkEdit> edit, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(id);
        await UseAsync(rulesVersion, AdoptRecordAsync, token);
        return await UseAsync(rulesVersion, () => _work.StoredLetters?.FindUnread(id), queue => StoreEditAsync(edit(queue)), token);
    }

    private async Task<WorkReply> StoreEditAsync(WorkEdit edit)
    {
        _work.Changed();
        if (edit == WorkEdit.Done && await _work.SaveAsync() is { } error)
        {
            // The edit is applied in memory, and the next write stores it.
            _work.BackOff();
            return Failed(error);
        }

        _drain.Continue();
        return WorkReply.From(edit, RulesVersion);
    }

    private async ValueTask<QueueReply> InspectAsync(
        long rulesVersion, Func<LetterPage?> findPage, Func<WorkQueue, IEnumerable<WorkItem>> list, CancellationToken cancellationToken)
    {
        QueueReply? seen = null;
        var reply = await UseAsync(rulesVersion, findPage, Inspect, cancellationToken);
        return seen ?? QueueReplyOf(reply);

        Task<WorkReply> Inspect(WorkQueue queue)
        {
            seen = QueueReply.From(queue.Inspect(Now), RulesVersion) with { FailedItems = [.. list(queue).Select(WorkItemWire.From)] };
            return Task.FromResult(Reply(WorkOutcome.Done));
        }
    }

    /// <summary>Reads the pages of dead letters that a call needs, and then uses the queue.</summary>
    private async ValueTask<WorkReply> UseAsync(
        long rulesVersion, Func<LetterPage?> findPage, Func<WorkQueue, Task<WorkReply>> use, CancellationToken cancellationToken)
    {
        while (true)
        {
            LetterPage? unread = null;
            var reply = await UseAsync(rulesVersion, TryUseAsync, cancellationToken);
            if (unread is null)
            {
                return reply;
            }

            if (await _work.ReadAsync(unread) is { } error)
            {
                return Failed(error);
            }

            cancellationToken.ThrowIfCancellationRequested();

            Task<WorkReply> TryUseAsync(WorkQueue queue)
            {
                unread = findPage() is { IsInMemory: false } page ? page : null;
                return unread is null ? use(queue) : Task.FromResult(Reply(WorkOutcome.Unknown));
            }
        }
    }

    /// <summary>Loads the bucket and its work, and begins to use the queue without an await in between.</summary>
    private async ValueTask<WorkReply> UseAsync(
        long rulesVersion, Func<WorkQueue, Task<WorkReply>> use, CancellationToken cancellationToken)
    {
        using var call = Admit();
        var (used, failure) = await Owner.ExecuteAsync(
            new(rulesVersion), _ => _work.UsableQueue is { } queue ? use(queue) : null, cancellationToken);
        if (failure is { } failed)
        {
            var outcome = failed.Status == BucketStatus.Stale ? WorkOutcome.Stale : WorkOutcome.Failed;
            return new() { Outcome = outcome, Reason = failed.Error, RulesVersion = failed.RulesVersion };
        }

        return used is null ? Reply(Owner.Key.Rule?.Limit is QueueSpec ? WorkOutcome.IsOff : WorkOutcome.NoQueue) : await used;
    }

    private WorkReply Reply(WorkOutcome outcome, string? reason = null) =>
        new() { Outcome = outcome, Reason = reason, RulesVersion = RulesVersion };

    private WorkReply Failed(Failure error) => Reply(WorkOutcome.Failed, error.ToString());
}
