using System.Diagnostics;
using Throttle.Client.Buckets;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Owns the bucket of one key, from its first call to the end of its activation. Use it only on the grain's scheduler.</summary>
/// <remarks>
/// A turn begins with <see cref="Enter"/>, and contains no await. <see cref="Exit"/> then works out the state, the timer and the keep-alive from the
/// facts, so no change has to know what it affects. Code outside a turn may use the bucket only if the state is not <see cref="OwnerState.Direct"/>.
/// </remarks>
internal sealed class BucketOwner
{
    private Task<Failure?>? _loading;
    private KeepAlive _keepAlive;
    private bool _isFollowing;

    public BucketOwner(BucketContext context, IActivation activation, Func<BucketOwner, IAttachedWork>? attach = null)
    {
        (Context, Activation) = (context, activation);
        (Key, Durable, Direct, Tenancy) = (new(context.Silo.Rules, activation, attach is not null), new(this), new(this), new(this));
        Work = attach?.Invoke(this);
    }

    public OwnerState State { get; private set; }

    public BucketContext Context { get; }

    public IActivation Activation { get; private set; }

    /// <summary>The rule of the key.</summary>
    public KeyRule Key { get; }

    /// <summary>The bucket and its record.</summary>
    public DurableBucket Durable { get; }

    /// <summary>The bucket's entry in the silo's table, and the lock of all turns.</summary>
    public DirectCalls Direct { get; }

    /// <summary>Takes and leaves that entry.</summary>
    public Tenancy Tenancy { get; }

    public ContentRoom Contents => new(this);

    /// <summary>The queued work; null unless the grain is a queue.</summary>
    public IAttachedWork? Work { get; }

    /// <summary>The callers that wait for permits; null if nobody waits.</summary>
    public WaitQueue? WaitQueue { get; set; }

    /// <summary>The number of grain calls that have begun and are not answered yet.</summary>
    public int OpenCalls { get; set; }

    /// <summary>Whether there is queued work that must continue elsewhere when this activation ends.</summary>
    public bool HasWork => Work is { HasMore: true };

    /// <summary>Whether the bucket has come from another process, and has not met its rule here yet.</summary>
    public bool HasJustArrived => Key is { Followed.Set: null, IsInline: false } && Durable.IsRestored;

    /// <summary>Whether the last read that failed has found a damaged record, unlike a store that does not answer.</summary>
    public bool IsRecordDamaged { get; private set; }

    public long Now => Context.Silo.Clock.Now;

    private bool IsLoaded => Key.Rule is { } rule && Durable is { Bucket: not null, MustRead: false } && Work?.IsLoaded(rule) != false;

    /// <summary>Loads the bucket if necessary, runs an operation on it, and waits until storage covers the operation's changes.</summary>
    /// <returns>
    /// The operation's result, and the reply to give instead if the bucket could not be loaded or the changes could not be stored. In the first case
    /// the operation has not run.
    /// </returns>
    /// <exception cref="ArgumentException">There is no such rule, and the caller has no rules.</exception>
    /// <exception cref="SiloUnavailableException">Another silo may own the bucket by now. The caller asks again.</exception>
    public ValueTask<(TResult? Result, BucketReply? Failure)> ExecuteAsync<TResult>(
        BucketAccess access, Func<BucketTransaction, TResult> operation, CancellationToken cancellationToken) =>
        ExecuteAsync(access, operation, static (transaction, operation) => operation(transaction), cancellationToken);

    /// <summary>The same for an operation with an argument, which then needs no closure.</summary>
    public async ValueTask<(TResult? Result, BucketReply? Failure)> ExecuteAsync<TArgument, TResult>(
        BucketAccess access, TArgument argument, Func<BucketTransaction, TArgument, TResult> operation, CancellationToken cancellationToken)
    {
        var rules = Context.Silo.Rules;
        var isInTime = rules.Ready.IsCompletedSuccessfully || await Context.Silo.WaitForRulesAsync(cancellationToken);
        if (!isInTime && access is { IsRequest: true, RulesVersion: > 0 })
        {
            // On-error may have answered the request long ago. A caller that still waits asks again.
            return (default, BucketReply.Stale(rules.Current.Version));
        }

        if (access.RulesVersion > rules.Current.Version)
        {
            CheckOwnership(Now);
            if (!await rules.EnsureAsync(access.RulesVersion, cancellationToken))
            {
                // This is no failure: the caller asks again while it has time.
                return (default, BucketReply.Stale(rules.Current.Version));
            }
        }

        TResult? result;
        ValueTask<Failure?> stored;
        while (!TryRun(access, argument, operation, cancellationToken, out result, out stored))
        {
            if (Key.Rule is null && !MayHaveLeftState(access))
            {
                return access.RulesVersion > 0 ? (default, BucketReply.Stale(Key.Version)) : throw Key.NoRule(Now);
            }

            // Orleans has let a cancelled caller go already, so it is enough that its operation does not run.
            var error = await LoadAsync().InTimeAsync(Context.Silo, CancellationToken.None);
            cancellationToken.ThrowIfCancellationRequested();
            if (error is not null)
            {
                return (default, Failed(error));
            }
        }

        var failure = await stored;
        return (result, Failed(failure));
    }

    /// <summary>Begins a turn, in which direct calls wait. A turn within another one is a part of that.</summary>
    public Turn Enter()
    {
        if (Durable.IsInTurn)
        {
            return new(null, Now);
        }

        Monitor.Enter(Direct);
        return new(this, Now);
    }

    /// <summary>Runs a load or an erasure. If one is under way, it waits for that one instead, and the caller must check again.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> RunOrJoinLoadAsync(Func<BucketOwner, Task> load)
    {
        var loading = _loading ?? RunLoadAsync(load);
        using (Enter())
        {
            _loading = loading.IsCompleted ? null : loading;
        }

        return loading;
    }

    /// <summary>Does the work that is due. Call it when the timer fires.</summary>
    /// <returns>False if another silo may own the bucket by now.</returns>
    public bool Wake()
    {
        using var turn = Enter();
        if (turn.Now > Context.Owned.OpenUntil)
        {
            return false;
        }

        Contents.Weigh();
        CatchUpWithRules();
        CatchUpWhileIdle(turn.Now);
        Durable.Bucket?.Serve(turn.Now);
        WaitQueue?.RemoveAbsentCallers();
        if (Durable.Storage is { } storage && storage.FlushAt <= turn.Now)
        {
            // Nobody waits for this write. If storage does not answer, that would keep the silo from stopping.
            storage.FlushAsync().Ignore();
        }

        return true;
    }

    /// <summary>Applies the silo's new rules if callers or work wait. Other buckets do so with their next call.</summary>
    public void CatchUpWithRules()
    {
        using var turn = Enter();
        if (_isFollowing)
        {
            FollowRules(turn.Now);
        }
    }

    /// <summary>Drops the state in memory. A caller that knows the instant of its permits keeps them. Other waiting callers ask again.</summary>
    public void Forget()
    {
        using var turn = Enter();
        Work?.Forget();
        Durable.Forget();
        CloseWaitQueue();
    }

    /// <summary>Makes room for other buckets, unless a call has used this one since it was chosen.</summary>
    public void LeaveForRoom()
    {
        using var turn = Enter();
        CatchUpWhileIdle(turn.Now);
        if (OpenCalls == 0 && LeavePolicy.Decide(LeaveReason.Room, this, turn.Now) != Departure.Stay)
        {
            Leave(isIdle: true);
        }
        else if (State != OwnerState.Ended)
        {
            Tenancy.TakeRoom();
        }
    }

    /// <summary>Moves from a <see cref="GrainlessCall"/> to the key's grain, which has calls for the owner even if that was about to leave.</summary>
    public void ContinueIn(IActivation grain)
    {
        using var turn = Enter();
        (Activation, State, _keepAlive) = (grain, OwnerState.Unloaded, default);
        Tenancy.TakeRoom();
    }

    /// <summary>Leaves if that changes no answer.</summary>
    public void LeaveIfIdle()
    {
        using var turn = Enter();
        if (State is OwnerState.Leaving or OwnerState.Ended || !Wake())
        {
            return;
        }

        if (LeavePolicy.Decide(LeaveReason.Idle, this, turn.Now) != Departure.Stay)
        {
            Leave(isIdle: true);
        }
        else if (!Tenancy.IsBrief)
        {
            IdleOwner.Prepare(this, turn.Now);
        }
    }

    /// <inheritdoc cref="IActivation.End"/>
    public void Leave(bool isIdle = false)
    {
        using var turn = Enter();
        State = State == OwnerState.Ended ? State : OwnerState.Leaving;
        Activation.End(isIdle);
    }

    /// <summary>Leaves whatever the bucket does, because another silo takes its shard.</summary>
    public void Evict()
    {
        using var turn = Enter();
        if (State != OwnerState.Ended)
        {
            Leave();
            WaitQueue?.EndCalls();
        }
    }

    /// <summary>Ends all use of the bucket, because its activation ends.</summary>
    public void End()
    {
        using var turn = Enter();
        CatchUpWhileIdle(turn.Now);
        State = OwnerState.Ended;
        CloseWaitQueue();
    }

    /// <summary>Runs an operation in one turn, and requests the write for its changes.</summary>
    /// <returns>False if the bucket must be loaded first.</returns>
    private bool TryRun<TArgument, TResult>(
        in BucketAccess access,
        TArgument argument,
        Func<BucketTransaction, TArgument, TResult> operation,
        CancellationToken token,
        out TResult? result,
        out ValueTask<Failure?> stored)
    {
        using var turn = Enter();
        if (TryBegin(access, turn.Now) is not { } transaction)
        {
            result = default;
            stored = default;
            return false;
        }

        result = operation(transaction, argument);
        stored = Durable.ConfirmAsync(transaction.Changes, token);
        return true;
    }

    /// <summary>Gives the bucket the limit that the key has for this operation.</summary>
    /// <returns>Null if the bucket cannot answer.</returns>
    private BucketTransaction? TryBegin(in BucketAccess access, long now)
    {
        CheckOwnership(now);
        Direct.BusyUntil = now;
        FollowRules(now);
        Durable.FollowOverrides(now);
        if (access.MaySkipBucket && Key.FindBucketless(access.Caller, now) is { } bucketless)
        {
            return new(this, Bucket.Create(bucketless.Limit, now), now, bucketless);
        }

        Durable.FollowCaller(access.IsLook ? null : KeyLimit.CallerToFollow(access.Op, access.Caller, Key.Plans), now);
        Work?.FollowLimit();
        if (Durable.Bucket is not { } bucket)
        {
            return null;
        }

        if (access.NeedsRecord(bucket, Key.Rule, now))
        {
            Durable.CheckForRecord(now, isWanted: true);
        }

        var canAnswer = NeedsNoRule(access) ? !Durable.MustRead && ContinueWithoutRule(bucket, now) : IsLoaded;
        if (!canAnswer)
        {
            return null;
        }

        return new(this, access is { IsLook: true, Caller: { } caller } ? Key.AsSeenBy(caller, bucket, now) : bucket, now);
    }

    /// <returns>The reason why the bucket cannot be loaded, or null.</returns>
    private Task<Failure?> LoadAsync()
    {
        if (HasWork)
        {
            Tenancy.TakeRoom();
        }
        else if (Key.Rule is not null && Tenancy.FindRoom() is { } noRoom)
        {
            Leave();
            return Task.FromResult<Failure?>(noRoom);
        }

        return RunOrJoinLoadAsync(BucketLoader.LoadAsync);
    }

    private async Task<Failure?> RunLoadAsync(Func<BucketOwner, Task> load)
    {
        try
        {
            await load(this);
            return null;
        }
        catch (Exception e)
        {
            IsRecordDamaged = e is DamagedRecordException or FormatException or ArgumentOutOfRangeException;
            return Context.Silo.Failures.Tell(FailureReason.Storage, Activation.Id.ToString(), e);
        }
        finally
        {
            using var turn = Enter();
            _loading = null;
            Direct.ReservedBytes = 0;
        }
    }

    private bool MayHaveLeftState(in BucketAccess access) => NeedsNoRule(access) && (Durable.Bucket is null || Durable.MustRead);

    private bool NeedsNoRule(in BucketAccess access) => Key.Rule is null && Work is null && access.OutlivesRule;

    /// <returns>Whether the bucket still has state from its removed rule.</returns>
    private bool ContinueWithoutRule(Bucket bucket, long now)
    {
        // Anybody can name a rule that never existed, so such an activation must not stay.
        if (bucket.IsFresh(now))
        {
            Leave();
            return false;
        }

        Tenancy.TakeRoom();
        return Key.Marks.PurgedAt <= Durable.BucketVersion;
    }

    /// <summary>Keeps the bucket from refilling, being stored or being dropped under a limit that its key no longer has.</summary>
    private void CatchUpWhileIdle(long now)
    {
        if (Work is null && State != OwnerState.Ended && !Key.IsInline && Durable.Bucket is not null)
        {
            FollowRules(now);
            Durable.FollowOverrides(now);
        }
    }

    /// <summary>
    /// Applies the silo's current rules. If they have none for the key, a balance or a quota stays for the return of its rule, and so does a record
    /// that was not read. Any other bucket is dropped.
    /// </summary>
    private void FollowRules(long now)
    {
        if (!Key.IsBehind)
        {
            return;
        }

        var needsCaller = HasJustArrived && Key.Followed.Caller is null;
        Key.FollowRules(now);
        if (needsCaller)
        {
            Key.RecallCaller(Durable.Bucket!, plan: null, now);
        }

        if (Key.Rule is not null)
        {
            Durable.Adapt(now);
        }
        else if (Durable.Bucket is { } bucket)
        {
            WaitQueue?.SendLineAway();
            CloseWaitQueue();

            // A bucket from another silo may belong to a rule that this silo has not heard of yet.
            if (Key.Version >= Durable.BucketVersion && !bucket.IsBalance && !KeyLimit.IsLasting(bucket, now))
            {
                Forget();
                Durable.DropRecord();
            }
        }

        Work?.OnRules();
    }

    private void CloseWaitQueue()
    {
        (var closing, WaitQueue) = (WaitQueue, null);
        closing?.Close();
    }

    private void CheckOwnership(long now)
    {
        // Orleans ends an activation after its own calls, and does not know the one that it has adopted.
        if (State == OwnerState.Ended || !Context.Owned.IsOpenAt(now) || (Work is not null && Context.Owned.RefusesWork))
        {
            throw new SiloUnavailableException(CallFailures.NotTheOwner);
        }
    }

    private BucketReply? Failed(Failure? error) => error is null ? null : BucketReply.Failed(error, Key.Version);

    /// <summary>Ends a turn. Only this method sets the timer and the keep-alive, and allows direct calls.</summary>
    private void Exit(long now)
    {
        // Reading the bucket ends its due ids and resting quotas. A missed change of the limit may need them, so it comes first.
        if (Durable.Bucket?.Ledger?.IsDue(now) == true)
        {
            Contents.Weigh();
            CatchUpWhileIdle(now);
        }

        if (WaitQueue is { IsEmpty: true })
        {
            CloseWaitQueue();
        }

        var (hasEnded, bucket) = (State == OwnerState.Ended, Durable.Bucket);
        State = NextState();
        Durable.CheckPresumption(now);
        var level = bucket?.Peek(0, now) ?? default;
        Contents.Weigh();
        FollowRulesAtOnce(!hasEnded && (WaitQueue is not null || HasWork));

        // The end of a write is another turn. A timer that was removed now would only have to be created again then.
        var at = hasEnded ? Ticks.Never : NextEvent(now);
        if (at != Ticks.Never || State != OwnerState.Writing)
        {
            Activation.SetTimer(at);
        }

        if (!hasEnded)
        {
            var forBucket = TimeToKeep.Of(this, now, level, Direct.NeedsTurn);
            var forWork = (Work?.KeptUntil ?? 0) - now;
            _keepAlive.Update(Activation, now, Math.Max(forBucket, forWork));
        }

        Direct.Allow(State != OwnerState.Direct ? null : Key.IsInline ? Key.Rule!.Limit : Key.Rule, _keepAlive.Until, level.Remaining);
        AssertInvariants(bucket, now);
    }

    private OwnerState NextState()
    {
        if (State is OwnerState.Leaving or OwnerState.Ended)
        {
            return State;
        }

        if (!IsLoaded)
        {
            return _loading is null ? OwnerState.Unloaded : OwnerState.Loading;
        }

        if (Durable.IsWriting)
        {
            return OwnerState.Writing;
        }

        var needsGrain = WaitQueue is not null || Key.Rule is { AcrossRegions: true } or { Limit: QueueSpec } || !Context.Silo.Options.AskDirectly;
        return needsGrain ? OwnerState.Ready : OwnerState.Direct;
    }

    private long NextEvent(long now)
    {
        var at = Math.Min(
            Math.Min(Work?.WakeAt ?? Ticks.Never, WaitQueue?.CheckAt(now) ?? Ticks.Never),
            Math.Min(Durable.Bucket?.NextDueAt ?? Ticks.Never, Durable.Storage?.FlushAt ?? Ticks.Never));

        // While another silo may own the bucket, the event stays due.
        return at <= now && now > Context.Owned.OpenUntil ? Ticks.Add(now, Ticks.PerSecond) : at;
    }

    private void FollowRulesAtOnce(bool isFollowing)
    {
        if (isFollowing != _isFollowing)
        {
            _isFollowing = isFollowing;
            Context.SetFollowing(this, isFollowing);

            // New rules may have arrived since the turn began.
            if (isFollowing && Key is { Version: > 0, IsBehind: true })
            {
                Activation.Post(CatchUpWithRules);
            }
        }
    }

    [Conditional("DEBUG")]
    private void AssertInvariants(Bucket? bucket, long now)
    {
        Debug.Assert(!IsLoaded || bucket!.Spec.Kind == Key.Rule!.Limit.Kind, "A bucket that answers has the algorithm of its rule.");
        Debug.Assert(!IsLoaded || Durable.Storage is not null || !Key.Rule!.IsPersisted(), "A bucket that answers for a persisted rule has storage.");
        Debug.Assert(WaitQueue is null || (bucket is not null && Key.Rule is not null && State != OwnerState.Ended), "Waiting callers can be served.");
        Debug.Assert(State == OwnerState.Ended || bucket?.IsFresh(now) != false || _keepAlive.Until >= now, "Orleans must not collect a used bucket.");
    }

    /// <summary>A stretch of code without an await, in which only the owner uses the bucket.</summary>
    /// <param name="owner">The owner; null within another turn.</param>
    /// <param name="now">The instant at which the turn began.</param>
    public readonly struct Turn(BucketOwner? owner, long now) : IDisposable
    {
        public long Now => now;

        public void Dispose()
        {
            if (owner is null)
            {
                return;
            }

            try
            {
                owner.Exit(now);
            }
            finally
            {
                Monitor.Exit(owner.Direct);
            }

            owner.Durable.StartWrite();
        }
    }
}
