using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <inheritdoc cref="ILeakyBucketGrain"/>
[GrainType("throttle-leaky-bucket")]
internal sealed class LeakyBucketGrain : BucketGrain, ILeakyBucketGrain, IWorkSlots
{
    private const string WorkMigrationKey = "throttle.work";
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastPause = TimeSpan.FromSeconds(10);
    private readonly ResidentQueue _resident;
    private readonly DurableWork _work;
    private readonly WorkLine _line;

    // New work that storage may not have yet, with the last call that stores it.
    private readonly Dictionary<string, Task<Failure?>> _unstored = new(StringComparer.Ordinal);

    public LeakyBucketGrain(BucketContext context)
        : base(context)
    {
        var (rule, key) = GrainKey.Contains('/', StringComparison.Ordinal) ? BucketGrainKey.Parse(GrainKey) : (GrainKey, "");
        _resident = new((rule, key), state => GrainContext.Scheduler.QueueAction(() => GiveWay(state)));
        _work = new(this, Persistence, _resident);
        _line = new(this, Persistence, _work, this);
    }

    public override bool HasMore => _work.HasMore;

    protected override long WakeAt => _line.WakeAt;

    public ValueTask<WorkReply> EnqueueAsync(WorkWire work, long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var checkedWork = work.ToWork();
        CheckKey(rulesVersion);
        return UseAsync(rulesVersion, (rule, queue) => EnqueueAsync(rule, queue, checkedWork), cancellationToken);
    }

    public ValueTask<WorkReply> CancelAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default) =>
        EditAsync(rulesVersion, queue => queue.Cancel(id, this, Now), cancellationToken);

    public async ValueTask<WorkReply> PutBackAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        await AdoptRecordAsync(rulesVersion, cancellationToken);
        return await EditAsync(rulesVersion, queue => queue.PutBack(id, this, Now), cancellationToken);
    }

    public async ValueTask<WorkReply> RemoveFailedAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        await AdoptRecordAsync(rulesVersion, cancellationToken);
        return await EditAsync(rulesVersion, queue => queue.RemoveFailed(id, Now), cancellationToken);
    }

    public ValueTask<QueueReply> InspectQueueAsync(long rulesVersion = 0, CancellationToken cancellationToken = default) =>
        LookAsync(rulesVersion, queue => QueueReply.From(queue.Inspect(Now), RulesVersion), cancellationToken);

    public async ValueTask<QueueReply> ListFailedAsync(long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        if (await AdoptRecordAsync(rulesVersion, cancellationToken) is { Outcome: WorkOutcome.Done })
        {
            _work.MayBeAmongDeadLetters();
        }

        return await LookAsync(
            rulesVersion,
            queue => QueueReply.From(queue.Inspect(Now), RulesVersion) with { FailedItems = [.. queue.ListFailed().Select(WorkItemWire.From)] },
            cancellationToken);
    }

    public async ValueTask<WorkReply> WakeAsync(long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        if (_work.State != QueueState.Absent)
        {
            return await ResumeAsync(rulesVersion, cancellationToken);
        }

        var reply = await Context.Queues.TryWakeAsync(_resident.Rule, () => ResumeAsync(rulesVersion, cancellationToken), cancellationToken);
        if (reply is null && _work.State == QueueState.Absent && !HasOpenCalls)
        {
            _work.Sleep();
        }

        return reply ?? Reply(WorkOutcome.Full);
    }

    public override void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        base.OnDehydrate(dehydrationContext);
        if (_work.Pack() is { } work)
        {
            // The new silo activates the grain because of this entry.
            dehydrationContext.TryAddValue(WorkMigrationKey, work);
        }
    }

    public override void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        base.OnRehydrate(rehydrationContext);
        if (rehydrationContext.TryGetValue<WorkRecord>(WorkMigrationKey, out var work))
        {
            _work.Arrive(work!);
            WakeUp();
        }
    }

    /// <summary>Reserves the caller's turn in the same line as the queued work.</summary>
    public override LimiterDecision Take(long permits, long now, long maxWaitTicks) => Bucket!.Acquire(permits, now, maxWaitTicks);

    public override bool Serves(LimiterSpec limit) => limit is QueueSpec;

    public override bool HasStateFor(Rule rule) => _work.IsPrepared(rule);

    public override Task PrepareAsync(Rule rule) => _work.PrepareAsync(rule);

    protected override void OnWake() => _line.Wake();

    protected override void OnForget() => _work.Forget();

    protected override Task EraseMoreAsync() => _work.EraseAsync();

    public override void OnRules()
    {
        // The rule may have started or stopped the queue. Waiting work must not depend on the next call.
        if (HasMore)
        {
            WakeUp();
        }
    }

    protected override async Task OnEndAsync(bool isTrusted, DeactivationReason reason)
    {
        await _line.StopAsync();
        UpdateFollowing();
        if (isTrusted)
        {
            await _line.EndedAsync();
            await _work.SettleAsync(reason);
        }

        // When the silo stops, this is not needed. The queue has moved, or other silos notice that its silo is missing.
        if (_work.MustBeWoken && !_work.IsSleeping && reason.ReasonCode != DeactivationReasonCode.ShuttingDown)
        {
            WakeUp();
        }

        _work.Leave();
    }

    LimiterDecision IWorkSlots.Take(long now)
    {
        var decision = Bucket!.Acquire(1, now, Ticks.Never);
        TouchSlots();
        return decision;
    }

    LimiterDecision IWorkSlots.Peek(long now) => Bucket!.Peek(1, now, Ticks.Never);

    void IWorkSlots.GiveBack(in Grant turn, long now)
    {
        Bucket!.Return(turn, now);
        TouchSlots();
    }

    void IWorkSlots.Release(IReadOnlyCollection<long> slots, long now)
    {
        Bucket!.Run(new ReleaseSlotsOp(slots), now);
        TouchSlots();
    }

    private void TouchSlots()
    {
        _work.Touch();
        Touch();
    }

    private ValueTask<WorkReply> ResumeAsync(long rulesVersion, CancellationToken cancellationToken) => UseAsync(
        rulesVersion,
        async (_, _) =>
        {
            // A record of version 0.2.0 may have to enter the index of dead letters.
            _work.SaveAsync().Ignore();
            _line.Pump();
            if (await AdoptRecordAsync() is { } error)
            {
                return Failed(error);
            }

            _work.MayBeInIndex();
            return Reply(_work.IsSleeping ? WorkOutcome.Full : WorkOutcome.Done);
        },
        cancellationToken);

    /// <summary>Leaves memory for other queues, unless the queue has changed since it was chosen, or something would be lost.</summary>
    private void GiveWay(QueueState chosen)
    {
        if (_work.State != chosen || Room is not null || HasOpenCalls || !_line.IsAtRest)
        {
            return;
        }

        if (chosen == QueueState.Stored)
        {
            _work.Sleep();
        }
        else if (Persistence.Storage is not null || Bucket?.IsFresh(Now) != false)
        {
            EndForRoom();
        }
    }

    private async ValueTask<WorkReply> EnqueueAsync(Rule rule, WorkQueue queue, Work work)
    {
        if (!Context.Attempt.CanProcess(rule))
        {
            return Reply(WorkOutcome.NoProcessor, WorkQueueException.NoProcessor(rule).Message);
        }

        var answer = queue.Enqueue(work, this, Now, Context.Queues.RefusalOf(_resident.Rule, work.Payload.Length));
        _work.Changed();
        if (answer.Status != WorkAnswerStatus.Full && await StoreAsync(queue, work.Id, isNew: answer.Status == WorkAnswerStatus.Queued) is { } error)
        {
            return Failed(error);
        }

        _line.Pump();
        return WorkReply.From(answer, RulesVersion);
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
                queue.Cancel(id, this, Now);
                _work.Changed();
            }
        }

        return error;
    }

    private ValueTask<WorkReply> EditAsync(long rulesVersion, Func<WorkQueue, WorkEdit> edit, CancellationToken cancellationToken) => UseAsync(
        rulesVersion,
        async (_, queue) =>
        {
            var done = edit(queue);
            _work.Changed();
            if (done == WorkEdit.Done && await _work.SaveAsync() is { } error)
            {
                // The edit is applied in memory, and the next write stores it.
                _line.Hold();
                return Failed(error);
            }

            _line.Pump();
            return WorkReply.From(done, RulesVersion);
        },
        cancellationToken);

    private ValueTask<WorkReply> UseAsync(
        long rulesVersion, Func<Rule, WorkQueue, ValueTask<WorkReply>> use, CancellationToken cancellationToken) => IsFull ? throw Overload() : Track(Binding.WhenReadyAsync(
            rulesVersion,
            () => _line.Usable() is var (rule, queue) ? use(rule, queue) : new(Reply(_line.WhyNot)),
            reply => new() { Outcome = OutcomeOf(reply), Reason = reply.Error, RulesVersion = reply.RulesVersion },
            cancellationToken));

    private ValueTask<QueueReply> LookAsync(
        long rulesVersion, Func<WorkQueue, QueueReply> look, CancellationToken cancellationToken) => IsFull ? throw Overload() : Track(Binding.WhenReadyAsync<QueueReply>(
            rulesVersion,
            () => new(_line.Usable() is var (_, queue) ? look(queue) : new QueueReply { Outcome = _line.WhyNot, RulesVersion = RulesVersion }),
            reply => new() { Outcome = OutcomeOf(reply), Reason = reply.Error, RulesVersion = reply.RulesVersion },
            cancellationToken));

    /// <summary>Looks for stored dead letters before a call about them. A queue in memory answers even if storage fails.</summary>
    private ValueTask<WorkReply> AdoptRecordAsync(long rulesVersion, CancellationToken cancellationToken) =>
        UseAsync(rulesVersion, async (_, _) => await AdoptRecordAsync() is { } error ? Failed(error) : Reply(WorkOutcome.Done), cancellationToken);

    /// <summary>Continues with work that was stored before the rule moved its queues to memory. Other calls do not wait for this.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    private async Task<Failure?> AdoptRecordAsync()
    {
        while (_work.MayHaveRecord)
        {
            if (await Persistence.MakeAsync(_work.AdoptRecordAsync).InTimeAsync(Context.Silo, CancellationToken.None) is { } error)
            {
                return error;
            }

            _line.Pump();
        }

        return null;
    }

    private WorkReply Reply(WorkOutcome outcome, string? reason = null) => new() { Outcome = outcome, Reason = reason, RulesVersion = RulesVersion };

    private WorkReply Failed(Failure error) => Reply(WorkOutcome.Failed, error.ToString());

    private static WorkOutcome OutcomeOf(in BucketReply reply) =>
        reply.Status == BucketStatus.Stale ? WorkOutcome.Stale : WorkOutcome.Failed;

    /// <summary>Calls this grain, so that it prepares its rule and its bucket as for any other call.</summary>
    private void WakeUp()
    {
        // The call must be independent of this activation, which may end earlier.
        using (ExecutionContext.SuppressFlow())
        {
            Task.Run(() => WakeUpAsync(Context.Silo, GrainKey), CancellationToken.None).Ignore();
        }
    }

    /// <summary>
    /// Calls the grain until it succeeds. A call can fail if it reaches the ending activation. After the last attempt, the regular check of
    /// the index takes over.
    /// </summary>
    private static async Task WakeUpAsync(SiloContext silo, string key)
    {
        for (var pause = FirstPause; ; pause *= 2)
        {
            try
            {
                await QueueCall.WakeAsync(silo, key, CancellationToken.None);
                return;
            }
            catch (Exception e) when (e is not ArgumentException && pause <= LastPause && !silo.Draining.IsCancellationRequested)
            {
                await Task.Delay(pause, silo.RealTime, silo.Draining);
            }
        }
    }
}
