using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// Gives one call access to a bucket: its state, its limiter, its waiting callers, and the current time. Every operation works on this
/// type. So it behaves the same in a map of many buckets, in a grain that owns one bucket, and for inline limits.
/// </summary>
/// <typeparam name="TState">The limiter's state.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref partial struct BucketRef<TState>
    where TState : struct
{
    private readonly ref TState _state;

    // A null reference unless the key has a quota.
    private readonly ref UseLog _log;
    private readonly SharedLimiter.With<TState> _shared;
    private Waiting<TState>? _waiting;
    private Ledger? _ledger;

    internal BucketRef(
        ref TState state, ref UseLog log, SharedLimiter.With<TState> shared, Waiting<TState>? waiting, Ledger? ledger, long now)
    {
        _state = ref state;
        _log = ref log;
        _shared = shared;
        _waiting = waiting;
        _ledger = ledger;
        Limiter = shared.Limiter;
        Now = now;
        waiting?.Settle(ref state, Limiter, now);
        ledger?.ForgetEnded(now);
        if (ledger?.Ids is { } ids)
        {
            Expire(ids);
        }
    }

    /// <summary>The limiter's state.</summary>
    [UnscopedRef]
    public readonly ref TState State => ref _state;

    /// <summary>The algorithm and its numbers.</summary>
    public ILimiter<TState> Limiter { get; }

    /// <summary>The current time in ticks. If the bucket has already seen a later instant, that one counts.</summary>
    public long Now { get; }

    /// <summary>Whether the bucket grants leases. Nobody can tell in advance when a lease will be free.</summary>
    public readonly bool IsLeased => Limiter is ILeaseLimiter<TState>;

    /// <summary>Whether the bucket will always answer like an unused one, has no waiting callers, no reservations, no prefetched permits,
    /// no ids to remember, no pause, and no state of another limit.</summary>
    public readonly bool IsFresh => IsUnused && Ledger is null && _waiting is null or { Detached: null, Line: null };

    /// <inheritdoc cref="Bucket.IsUnused"/>
    internal readonly bool IsUnused =>
        Limiter.IsFresh(_state, Now) && _waiting is null or { Prefetched: null, Bookings: null }
        && _waiting?.Reservations?.HasAny(Now) != true;

    /// <summary>The permits that the present limit counts, which can be more than it allows.</summary>
    internal readonly long Used => UsedOf(_state, Limiter, Now) + BookedPermits;

    /// <summary>The limit of a bucket that has its own; null in a table whose buckets share one.</summary>
    internal LimiterSpec? Spec { get; set; }

    /// <summary>The ids, the resting limits and the pause; null when there are none. The bucket's owner keeps them next to the state.</summary>
    internal readonly Ledger? Ledger => _ledger is { IsEmpty: false } ? _ledger : null;

    /// <summary>The facts that the owner tells the operation.</summary>
    internal OpContext Context { get; init; }

    /// <summary>The operation that takes the change of this call back if it cannot be stored; null if the change stays.</summary>
    internal IBucketOp<bool>? Undo { get; private set; }

    /// <summary>Takes all of the permits or none; see <see cref="Bucket.Acquire"/>.</summary>
    public LimiterDecision Acquire(long permits, long maxWaitTicks = 0) => Acquire(permits, maxWaitTicks, waiter: null);

    /// <summary>
    /// Returns the answer that <see cref="Acquire(long, long)"/> would give, without taking permits. Returned reservations, which it could
    /// reuse, are ignored.
    /// </summary>
    public readonly LimiterDecision Peek(long permits, long maxWaitTicks = 0)
    {
        CheckWait(maxWaitTicks);
        if (HasBookings)
        {
            return PeekInCalendar(permits, notBeforeTicks: 0, maxWaitTicks);
        }

        var decision = IsHeldBack(permits, maxWaitTicks) ? PeekAtTurn(permits, maxWaitTicks) : Limiter.Peek(_state, permits, Now, maxWaitTicks);
        return IsBehindLine(permits) ? LeaseLine.Behind(decision) : decision;
    }

    /// <summary>Returns a grant; see <see cref="ILimiter{TState}.Return"/>. Waiting callers move up.</summary>
    /// <returns>Whether the permits could be returned.</returns>
    public bool Return(in Grant grant) => IsBalance || CountsUse ? Return(grant, IsBalance) : ReturnToLimiter(grant);

    /// <summary>Returns a grant to the balance, or to the other limits of the key, whether they rest or not.</summary>
    internal bool Return(in Grant grant, bool isOfBalance, in RefundBound bound = default) =>
        grant.LeaseId != default ? ReturnToLimiter(grant)
        : isOfBalance ? ReturnToBalance(grant, isProven: false)
        : ReturnBeside(grant, isReturned: !IsBalance && ReturnCounted(grant, bound), bound);

    /// <summary>Takes a grant back whose caller never received it; see <see cref="Bucket.Undo(in Grant, long)"/>.</summary>
    internal void TakeBack(in Grant grant, bool isOfBalance)
    {
        if (isOfBalance)
        {
            ReturnToBalance(grant, isProven: true);
        }
        else if (Limiter is ILevelLimiter<TState> level && grant.LeaseId == default && grant.ValidAt <= Now)
        {
            ReturnBeside(grant, isReturned: true);
            level.ReturnUnrefilled(ref _state, grant, Now, isOverdue: false);
        }
        else
        {
            Return(grant, isOfBalance: false);
        }
    }

    /// <summary>Takes back the grant of a caller that has missed its instant, under this limit or another one.</summary>
    internal void TakeBackOverdue(in Grant grant)
    {
        if (IsLate(grant) && Limiter is ILevelLimiter<TState> level && grant.LeaseId == default)
        {
            ReturnBeside(grant, isReturned: true);
            level.ReturnUnrefilled(ref _state, grant, Now, isOverdue: true);
        }
        else
        {
            Return(grant, isOfBalance: false);
        }
    }

    internal static long UsedOf(in TState state, ILimiter<TState> limiter, long now) =>
        limiter is ICountingLimiter<TState> window ? window.UsedOf(state, now) : limiter.MissingOf(state, now);

    /// <summary>Counts permits beside the present limit: in the quotas that rest, and in the log.</summary>
    internal readonly void CountBeside(long permits, long at)
    {
        _ledger?.Resting?.Count(permits, Now);
        Log(permits, at);
    }

    internal readonly void Log(long permits, long at)
    {
        if (HasLog)
        {
            _log.Add(permits, at, _shared.Calendar);
        }
    }

    /// <summary>Returns a grant to the quotas that rest. The log forgets it if they or the present limit took it back.</summary>
    /// <returns>Whether any of them did.</returns>
    private readonly bool ReturnBeside(
        in Grant grant, bool isReturned, in RefundBound bound = default, Predicate<RestingLimit>? isMeant = null)
    {
        isReturned |= _ledger?.Resting?.Return(grant, Now, bound, isMeant) == true;
        if (isReturned && HasLog && !bound.IsBeforeLog)
        {
            _log.Remove(grant, Now);
        }

        return isReturned;
    }

    /// <summary>
    /// Returns the grant of a window that has closed. A longer window knows whether it counts the permits. A level would take any, so it
    /// gets them only if it already rested when they were granted.
    /// </summary>
    private bool ReturnOfClosedWindow(Grant grant, in RefundBound bound)
    {
        bool MayCount(RestingLimit limit) => limit.Since <= grant.ValidAt || limit.Bucket.Spec.SteadyRates is [];
        var isReturned = CountsUse && !HasLevel && ReturnCounted(grant, bound);
        return ReturnBeside(grant, isReturned, bound, MayCount);
    }

    private bool ReturnCounted(in Grant grant, in RefundBound bound)
    {
        var counted = bound.Fit(grant, _shared.Spec, Used, Now);
        return (counted.Permits > 0 || grant.Permits == 0) && ReturnToLimiter(counted);
    }

    /// <summary>Counts a grant beside the present limit; see <see cref="KeyLimit.CountsUse"/>.</summary>
    private readonly LimiterDecision CountInResting(in LimiterDecision decision)
    {
        if (_ledger?.Resting is { HasQuotas: true } && CountsUse)
        {
            CountBeside(decision.Grant.Permits, decision.Grant.ValidAt);
        }
        else if (_shared.IsQuota && HasLog)
        {
            _log.Add(decision, _shared.Calendar);
        }

        return decision;
    }

    private readonly bool IsLate(in Grant grant) => Now - grant.ValidAt > LateTolerance.Of(_shared.Spec.Quota);

    private readonly bool CountsUse => Limiter is not (Credits or ConstantLimiter or LeakyQueue or ILeaseLimiter<TState>);

    private readonly bool CountsInLevel => HasLevel && CountsUse;

    private readonly bool HasLog => !Unsafe.IsNullRef(ref _log);

    internal readonly bool HasLevel => Limiter is ILevelLimiter<TState> { HasLevel: true };

    private bool ReturnToLimiter(in Grant grant)
    {
        if (grant.LeaseId != default != IsLeased)
        {
            return false;
        }

        FreeTurn(grant);
        if (IsBooked(grant))
        {
            return _waiting!.Bookings!.Return(Booking<TState>.Of(grant, Limiter));
        }

        var isReturned = _waiting?.Reservations is { } reservations
            ? reservations.Return(grant, ref _state, Limiter, Now)
            : Limiter.Return(ref _state, grant, Now);
        ServeLine();
        return isReturned || ReturnToDebt(grant);
    }

    /// <summary>
    /// Returns permits to a level below zero. Its limiter refuses them, because reservations may rely on that level. But settlements, lower limits,
    /// other regions and write-ahead cause debts, too.
    /// </summary>
    private bool ReturnToDebt(in Grant grant)
    {
        var isReliedOn = grant.ValidAt > Now || _waiting?.Reservations?.HasAny(Now) == true;
        return HasLevel && !isReliedOn && grant.Permits > 0 && Limiter.Peek(_state, 0, Now).Remaining == 0 && TryCharge(-grant.Permits);
    }

    /// <summary>
    /// Returns permits whose instant of granting is unknown; see <see cref="ILimiter{TState}.GiveBack"/>. Only for buckets without waiting
    /// callers and reservations.
    /// </summary>
    public void GiveBack(long permits)
    {
        Limits.CheckCost(permits);
        Limiter.GiveBack(ref _state, permits, Now);
        ServeLine();
    }

    /// <summary>
    /// Charges permits that were granted elsewhere, even if the bucket does not hold them; see <see cref="ILimiter{TState}.TryCharge"/>.
    /// </summary>
    /// <returns>Whether the algorithm supports this.</returns>
    public bool TryCharge(long permits)
    {
        if (permits < 0 && CountsInLevel)
        {
            BookReservations();
            _waiting?.Bookings?.NoteRefund(-permits);
        }

        var isCharged = Limiter.TryCharge(ref _state, permits, Now);

        // Restoring the state from before a reservation would also undo this charge.
        _waiting?.Reservations?.ForgetBefore();
        return isCharged;
    }

    /// <summary>
    /// Makes the bucket fresh. Callers that wait for an instant keep it. Callers in line may get the leases that are now free.
    /// </summary>
    /// <returns>Whether there was anything to forget.</returns>
    public bool Reset()
    {
        var wasUsed = !Limiter.IsFresh(_state, Now) || HasBookings || _ledger?.Resting is not null || Pause is not null;

        // The limiter keeps the latest instant that it has seen. Under a pause, that instant may lie ahead, and nothing would refill until then.
        _state = Pause is null ? Limiter.CarryOver(_state, Limiter, OnChange.Reset, Now) : Limiter.Create(Now);
        _waiting?.ForgetReservations(Now);
        _ledger = null;
        ServeLine();
        return wasUsed;
    }

    private static void CheckWait(long maxWaitTicks)
    {
        if (maxWaitTicks < 0)
        {
            throw new ArgumentOutOfRangeException(
                nameof(maxWaitTicks), maxWaitTicks, $"maxWaitTicks is {maxWaitTicks}; use 0 to {Ticks.Never}.");
        }
    }

    /// <summary>
    /// Takes permits. If they are granted for later, the waiter waits for them here; null when the caller waits elsewhere.
    /// </summary>
    private LimiterDecision Acquire(long permits, long maxWaitTicks, GrantWaiter? waiter)
    {
        CheckWait(maxWaitTicks);
        if (IsBehindLine(permits))
        {
            return Peek(permits, maxWaitTicks);
        }

        if (HasBookings)
        {
            return Book(permits, notBeforeTicks: 0, maxWaitTicks, waiter);
        }

        if (IsHeldBack(permits, maxWaitTicks))
        {
            return CountInResting(AcquireAtTurn(permits, maxWaitTicks, waiter));
        }

        if (maxWaitTicks == 0)
        {
            return CountInResting(Limiter.Acquire(ref _state, permits, Now));
        }

        _waiting?.Prefetched?.PrepareWait(permits, ref _state, Limiter, Now);
        var list = _waiting?.Reservations;
        var decision = ReservationList<TState>.Reserve(ref list, ref _state, Limiter, permits, Now, maxWaitTicks, waiter);
        if (list is not null || _waiting is not null)
        {
            _waiting ??= new();
            _waiting.Reservations = list;
        }

        return CountInResting(decision);
    }
}
