using Orleans.Concurrency;
using Orleans.Placement;
using Throttle.Client;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Grains.Buckets;

/// <summary>
/// The owner of one bucket. The grain checks the calls and passes them to its parts: the rule, the bucket and its storage, the waiting
/// callers, and the exchange with other regions.
/// </summary>
/// <remarks>
/// <para>Reentrant, because calls stay open while their callers wait. No code awaits between reading the bucket and taking permits.</para>
/// <para>The hash of its client key decides the silo of a new bucket. Silos that need the same new bucket at the same time therefore choose the
/// same silo without a message, and buckets are spread evenly, wherever their callers are. A stopping silo is never chosen, so its buckets
/// move to others.</para>
/// </remarks>
[Reentrant]
[HashBasedPlacement]
[CollectionAgeLimit(Minutes = 2)]
internal abstract partial class BucketGrain : IGrainBase, IGrainMigrationParticipant, IBucketGrain
{
    private WakeTimer? _timer;
    private ActivationHold _hold;
    private int _countedIds;
    private bool _isEnding;

    protected BucketGrain(BucketContext context)
    {
        (GrainContext, Context) = (context.Silo.Current.GrainContext, context);
        (Binding, Region, Persistence) = (new(this), new(this), new(this));
    }

    public IGrainContext GrainContext { get; }

    /// <summary>The services that all buckets of the silo share.</summary>
    public BucketContext Context { get; }

    /// <summary>The rule that applies to the bucket, and its version.</summary>
    public RuleBinding Binding { get; }

    /// <summary>The bucket and its place in storage.</summary>
    public DurableBucket Persistence { get; }

    /// <summary>The bucket's exchange with other regions.</summary>
    public RegionShare Region { get; }

    /// <summary>The callers that wait for the bucket; null if nobody waits.</summary>
    public WaitingRoom? Room { get; set; }

    public GrainId GrainId => GrainContext.GrainId;

    public string GrainKey => GrainId.Key.ToString()!;

    /// <summary>The bucket; null if there is none at the moment.</summary>
    public Bucket? Bucket => Persistence.Bucket;

    /// <summary>The rule; null if it was removed, or if it now needs another kind of grain.</summary>
    public Rule? Rule => Binding.Rule;

    /// <summary>The version of the rules that applies to the bucket.</summary>
    public long RulesVersion => Binding.Version;

    /// <summary>The current instant in ticks.</summary>
    public long Now => Context.Silo.Clock.Now;

    private BucketAnswers Answers => new(this);

    public ValueTask<BucketReply> AcquireAsync(
        long permits = 1, TimeSpan maxWait = default, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default)
    {
        CheckPermits(permits, least: 0);
        CheckWait(maxWait);
        CheckKey(rulesVersion);
        return Binding.FindBucketless(caller) is null && Binding.IsReady(rulesVersion, caller)
            ? Answers.Acquire(permits, maxWait.Ticks, cancellationToken)
            : AcquireWhenReadyAsync(permits, maxWait.Ticks, rulesVersion, caller, cancellationToken);
    }

    public ValueTask<BucketReply[]> AcquireEachAsync(
        long[] permits, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(permits);
        foreach (var each in permits)
        {
            CheckPermits(each, least: 0);
        }

        CheckKey(rulesVersion);
        return Binding.WhenReadyAsync(
            rulesVersion,
            () => Answers.AcquireEachAsync(permits, cancellationToken),
            reply => [.. Enumerable.Repeat(reply, permits.Length)],
            cancellationToken,
            caller,
            rule => Array.ConvertAll(permits, each => Answers.WithoutBucket(rule, each)));
    }

    public async ValueTask<OpReply> RunAsync(OpWire op, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(op);
        var received = op.ToOp();
        if (Repayment.Is(received))
        {
            return await new Repayment(this, received).RunAsync(rulesVersion, caller, cancellationToken);
        }

        if (received.Op is PeekOp peek)
        {
            return await Binding.WhenReadyAsync(
                rulesVersion, () => PeekAsync(received, peek, rulesVersion, caller, cancellationToken), OpReply.FromUnasked, cancellationToken);
        }

        var reply = await Binding.WhenReadyAsync(
            rulesVersion, () => Answers.RunAsync(received, cancellationToken), OpReply.FromUnasked, cancellationToken, caller);
        return received.Op is ResetOp or ResetOnceOp ? await Answers.ResetUnreadableAsync(received, reply, cancellationToken) : reply;
    }

    public ValueTask<WaitReply> WaitAsync(
        Guid ticket, long permits, TimeSpan maxWait, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default)
    {
        CheckPermits(permits, least: 1);
        CheckWait(maxWait);
        CheckKey(rulesVersion);
        return Room?.Find(ticket) is { } known
            ? Room.HoldAsync(known, cancellationToken)
            : Binding.WhenReadyAsync(
                rulesVersion,
                () => WaitingRoom.WaitAsync(this, ticket, permits, maxWait.Ticks, cancellationToken),
                reply => new(WaitStatus.Answered, reply),
                cancellationToken,
                caller,
                rule => new(WaitStatus.Answered, Answers.WithoutBucket(rule, permits)));
    }

    public ValueTask<WaitReply> AwaitAsync(Guid ticket, CancellationToken cancellationToken = default) =>
        Room?.Find(ticket) is { } place ? Room.HoldAsync(place, cancellationToken) : new(new WaitReply(WaitStatus.Unknown, default));

    public ValueTask<bool> LeaveAsync(Guid ticket, CancellationToken cancellationToken = default) =>
        new(Room?.Find(ticket) is { } place && Room.Leave(place));

    /// <summary>Decides about a request, and takes its permits in memory. The bucket is prepared.</summary>
    public abstract LimiterDecision Take(long permits, long now, long maxWaitTicks);

    /// <summary>Keeps the bucket until granted permits have refilled, and notes that its record is no longer exact.</summary>
    public void KeepTaken(long permits, long now, long resetAfterTicks)
    {
        if (permits > 0)
        {
            DelayDeactivationWhileOwing(now, resetAfterTicks);
            if (Persistence.Storage is { } storage)
            {
                // A write that must come first may be exact, and then leaves nothing for the timer.
                storage.Touch(now, permits);
                if (Persistence.IsDurable(now) || _timer is not null)
                {
                    Arm();
                }
            }
        }
    }

    /// <summary>Whether this kind of grain supports the limit.</summary>
    public abstract bool Serves(LimiterSpec limit);

    /// <summary>Returns the rule of this bucket; null if there is none.</summary>
    public virtual Rule? FindRule() => Binding.Find();

    /// <summary>Whether the grain has state beside the bucket that must continue elsewhere when this activation ends.</summary>
    public virtual bool HasMore => false;

    /// <summary>Whether the grain has all state beside the bucket that the rule needs.</summary>
    public virtual bool HasStateFor(Rule rule) => true;

    /// <summary>Prepares the state beside the bucket that the rule needs. The bucket already exists.</summary>
    public virtual Task PrepareAsync(Rule rule) => Task.CompletedTask;

    /// <summary>Called after new rules were applied to the bucket, as far as this is possible at once.</summary>
    public virtual void OnRules()
    {
    }

    /// <summary>Called when the activation ends.</summary>
    /// <param name="isTrusted">Whether the state in memory may be stored.</param>
    /// <param name="reason">The reason for the end.</param>
    protected virtual Task OnEndAsync(bool isTrusted, DeactivationReason reason) => Task.CompletedTask;

    /// <summary>The rule or the limit that direct callers must have.</summary>
    protected virtual object Terms => Binding.Rule!;

    /// <summary>The instant in ticks at which to call <see cref="OnWake"/>.</summary>
    protected virtual long WakeAt => Ticks.Never;

    /// <summary>Called when the grain's timer fires.</summary>
    protected virtual void OnWake()
    {
    }

    /// <summary>Called when the state in memory is dropped.</summary>
    protected virtual void OnForget()
    {
    }

    /// <summary>Called after the bucket has changed.</summary>
    public void Touch()
    {
        Persistence.Storage?.Touch(Now);
        Arm();
    }

    /// <summary>Counts the ids of the bucket, and sets the timer for the next event, or turns it off if there is none.</summary>
    public void Arm()
    {
        Context.Ids.Update(ref _countedIds, _isEnding ? null : Bucket?.Ids);
        var at = _isEnding ? Ticks.Never : Math.Min(
            Math.Min(WakeAt, Room?.LookAt ?? Ticks.Never),
            Math.Min(Bucket?.NextDueAt ?? Ticks.Never, Persistence.Storage?.FlushAt ?? Ticks.Never));

        // Most buckets never need a timer.
        if (at != Ticks.Never)
        {
            _timer ??= new(this, Context, OnTimerAsync);
        }

        _timer?.Arm(at);
    }

    /// <summary>
    /// Allows callers in this process to use the bucket directly, until the grain next uses it. This is not possible if an answer needs
    /// more than the bucket: a write to storage, other regions, or waiting callers.
    /// </summary>
    public void Lend()
    {
        Persistence.LastRemaining = Bucket?.Peek(0, Now).Remaining ?? 0;
        if (Binding.IsPrepared && !_isEnding && Room is null && Persistence.IsIdle
            && Rule is { AcrossRegions: false, Limit: not QueueSpec } && Context.Silo.Options.AskDirectly)
        {
            Persistence.Lend(Terms, _hold.Until);
        }
    }

    /// <summary>Keeps the activation for longer and sets its timer, because direct callers have taken permits. Safe for concurrent use.</summary>
    public void Renew() => GrainContext.Scheduler.QueueAction(() =>
    {
        // Direct callers wait for this lock. Without it they would find the loan ended, and one that cannot send a message would be refused.
        lock (Persistence)
        {
            if (!_isEnding && Bucket is not null)
            {
                UpdateDeactivation(Now);
                Arm();
                Lend();
            }
        }
    });

    /// <inheritdoc cref="ActivationHold.Extend"/>
    public void DelayDeactivation(long now, long ticks) => _hold.Extend(this, now, ticks);

    /// <inheritdoc cref="ActivationHold.ExtendWhileOwing"/>
    public void DelayDeactivationWhileOwing(long now, long resetAfterTicks) => _hold.ExtendWhileOwing(this, now, resetAfterTicks);

    /// <inheritdoc cref="ActivationHold.Update"/>
    public void UpdateDeactivation(long now) => _hold.Update(this, now);

    /// <inheritdoc cref="ActivationHold.End"/>
    public void AllowDeactivation() => _hold.End(this);

    /// <summary>Receives new rules at once while callers wait or the grain has further state, otherwise only with the next call.</summary>
    public void UpdateFollowing() => Context.SetWaitedFor(this, Room is not null || (HasMore && !_isEnding));

    /// <summary>Applies the silo's new rules while callers wait.</summary>
    public void FollowRules()
    {
        if (Room is not null || HasMore)
        {
            Binding.Follow();
            Arm();
        }
    }

    /// <summary>Follows rules that the silo already has. A timer or the end of a write can overtake their notification.</summary>
    public void CatchUpWithRules()
    {
        if (!Binding.IsPresent(0))
        {
            FollowRules();
        }
    }

    /// <summary>
    /// Sends the waiting callers away, because no rule of this kind of grain applies to the bucket. A balance or a quota stays for the return of its
    /// rule, and so does a record that was not read. Any other bucket is dropped.
    /// </summary>
    public void LoseRule()
    {
        Room?.SendLineAway();
        var bucket = Bucket;
        if (bucket is not null && (bucket.IsBalance || KeyLimit.IsLasting(bucket, Now)))
        {
            Binding.Forget();
            Room?.Close();
            return;
        }

        Forget();
        if (bucket is not null)
        {
            Persistence.DropRecord();
        }

        AllowDeactivation();
    }

    /// <summary>Drops the state in memory and ends the activation, because another activation has changed the record in storage.</summary>
    public void Lose()
    {
        Forget();
        End();
    }

    /// <summary>Ends the activation.</summary>
    public void End() => this.DeactivateOnIdle();

    protected static void CheckPermits(long permits, long least)
    {
        if (permits < least || permits > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(nameof(permits), $"permits is {permits}; use {least} to {Limits.MaxPermits}.");
        }
    }

    /// <summary>Checks the number of key values for a caller that does not know the rules, and so could not.</summary>
    protected void CheckKey(long callersVersion)
    {
        // Any text is the key of a single attribute.
        if (callersVersion != 0 || (Rule is { Key.Count: 1 } && Binding.IsPresent(0)))
        {
            return;
        }

        if (Context.Silo.Rules is { Ready.IsCompleted: true, Current: var set }
            && BucketGrainKey.Parse(GrainKey) is var (id, key) && set.IndexOfBuckets(id) is >= 0 and var index)
        {
            KeyValues.Check(set.Rules[index], key);
        }
    }

    private static void CheckWait(TimeSpan maxWait)
    {
        if (maxWait < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(maxWait), $"maxWait is {maxWait}; use 0 to {TimeSpan.MaxValue}.");
        }
    }

    private ValueTask<BucketReply> AcquireWhenReadyAsync(
        long permits, long maxWaitTicks, long rulesVersion, string? caller, CancellationToken cancellationToken) => Binding.WhenReadyAsync(
            rulesVersion,
            () => Answers.Acquire(permits, maxWaitTicks, cancellationToken),
            reply => reply,
            cancellationToken,
            caller,
            rule => Answers.WithoutBucket(rule, permits));

    /// <summary>A look changes nothing, so the bucket also keeps its limit. A caller with rules applies a block itself, and may look behind it.</summary>
    private ValueTask<OpReply> PeekAsync(ReceivedOp op, PeekOp peek, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        rulesVersion == 0 && Binding.FindBucketless(caller) is { } rule ? new(Answers.WithoutBucket(rule, peek))
        : caller is not null ? new(Answers.Peek(op, caller))
        : Answers.RunAsync(op, cancellationToken);

    private Task OnTimerAsync()
    {
        var now = Now;
        if (now > Context.Owned.OpenUntil)
        {
            // Another silo may own the bucket by now.
            _timer!.Arm(Ticks.Add(now, Ticks.PerSecond));
            return Task.CompletedTask;
        }

        CatchUpWithRules();
        var hadIds = Bucket?.Ids is not null;
        Bucket?.Serve(now);
        if (hadIds && Bucket is { Ids: null })
        {
            // The activation was kept for late settlements, and none can come any more.
            AllowDeactivation();
            UpdateDeactivation(now);
        }

        Room?.GiveUpUnasked();
        if (Persistence.Storage is { } storage && storage.FlushAt <= now)
        {
            // Do not await the write in the timer's call. If storage does not answer, this would keep the silo from stopping.
            Persistence.FlushAsync().Ignore();
        }

        if (WakeAt <= now)
        {
            OnWake();
        }

        Arm();
        return Task.CompletedTask;
    }

    /// <summary>Drops the state in memory. A caller that knows the instant of its permits keeps them. Other waiting callers ask again.</summary>
    private void Forget()
    {
        OnForget();
        Persistence.Forget();
        Binding.Forget();
        Room?.Close();
        Arm();
    }
}
