using System.Diagnostics;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>Requests with an id. Each operation finds its request, and <see cref="Apply"/> makes the transition.</content>
public ref partial struct BucketRef<TState>
{
    /// <summary>Runs a <see cref="SettleOp"/>.</summary>
    internal SettleAnswer Settle(SettleOp op)
    {
        if (FindRequest(op) is not { } request || (op.IsOverdue && IsPaymentShared(request)))
        {
            return new(null, 0, Peek(0));
        }

        if (op.UnusedCall is { } unused && !request.HasEnded && request.Calls.Without(unused) is { } others)
        {
            Remember(request with { Calls = others });
            var kept = new Settlement(request.Cost, Uncharged: 0, IsLate: false);
            return new(kept, 0, Peek(0)) { IsPassedOn = request.IsPassedOn };
        }

        if (op.IsOverdue && request.State == RequestState.Settled && _shared.Spec is SpacingSpec)
        {
            // No call can start on that slot any more, so a repeat needs a new one.
            request = request with { State = RequestState.Cancelled, Settlement = default };
            Remember(request);
        }

        return Settle(request, op);
    }

    private SettleAnswer Settle(RequestEntry request, SettleOp op)
    {
        if (request.IsPassedOn)
        {
            // The payer settles. A cancellation also frees the id here.
            if (op.Units == 0 || op.Price == 0)
            {
                Apply(request, RequestEvent.Cancel, 0, op.LastCall);
            }

            return new(default(Settlement), 0, Peek(0)) { IsPassedOn = true };
        }

        if (request.HasEnded)
        {
            return AnswerOf(request, 0) with { IsRepeated = true };
        }

        var (grant, units) = (request.Grant, request.Units);
        var price = op.Price ?? (units > 0 ? grant.Permits / units : op.Units > 0 ? op.FixedPrice : 0);
        if (price is null || (op.HasUnusedAttributes && units > 1))
        {
            return new(null, 0, Peek(0)) { IsInWrongTerms = true };
        }

        // A lease costs nothing once it has ended.
        var isLease = grant.LeaseId != default;
        var cost = isLease ? 0 : (long)Int128.Min((Int128)price.Value * (op.Units ?? Math.Max(1, units)), Limits.MaxPermits);
        var cancellation = op.IsOverdue ? RequestEvent.Miss : RequestEvent.Cancel;
        var ended = Apply(request, cost == 0 ? cancellation : RequestEvent.Settle, cost, op.LastCall);
        return AnswerOf(ended, isLease ? 0 : request.Cost - ended.Cost);
    }

    /// <summary>Runs a <see cref="ChargeExcessOp"/>.</summary>
    internal SettleAnswer ChargeExcess(ChargeExcessOp op)
    {
        var id = ChargeExcessOp.IdOf(op.Request);
        if (FindRequest(id) is { } known && known.Content == op.Hold)
        {
            return new(known.Settlement, 0, LevelFor(known)) { IsRepeated = true };
        }

        BookReservations();
        var charged = IsBalance ? ChargeBalance(op.Permits) : ChargeQuotas(op.Permits, Now);
        var settlement = new Settlement(charged, op.Permits - charged, IsLate: false);
        var present = Peek(0);
        Remember(new RequestEntry(id, op.KnownUntil)
        {
            State = RequestEntry.StateOf(settlement),
            Settlement = settlement,
            Content = op.Hold,
            Units = 1,
            Grant = new(charged, Now),
            CountsUntil = HasLevel ? Ticks.Never : Ticks.Add(Now, present.ResetAfterTicks),
            IsOfBalance = IsBalance,
        });
        return new(settlement, -charged, present);
    }

    /// <summary>Runs a <see cref="FindRequestOp"/>.</summary>
    internal readonly RequestTrace Trace(FindRequestOp op)
    {
        var excess = FindRequest(ChargeExcessOp.IdOf(op.Id)) is { } charge ? charge.Grant.Permits : 0;
        var hasReceipt = FindReceipt(op.Receipt) is { } receipt && !IsOfEarlierRequest(receipt, op.GrantedAt);
        var trace = new RequestTrace(null, default, excess, hasReceipt);
        return FindRequest(op.Id) switch
        {
            null or { State: RequestState.Cancelled, Grant.Permits: 0 } => trace,
            { IsPassedOn: true } passed => trace with
            {
                PassedOn = passed.Secret == default ? passed.Id : passed.Secret,
                PassedOnAt = passed.Grant.ValidAt,
            },
            { State: RequestState.Settled } late when late.EndsAt <= Now => trace with { State = RequestState.Expired },
            { } request => trace with { State = request.State },
        };
    }

    /// <summary>Runs a <see cref="KeepRequestOp"/>.</summary>
    internal bool Keep(KeepRequestOp op)
    {
        var endsAt = Ticks.Add(Now, op.Ticks);
        if (FindKnown(op.Id) is not { } known || known.EndsAt >= endsAt)
        {
            return false;
        }

        Remember(known with { EndsAt = endsAt });
        return true;
    }

    /// <summary>Runs a <see cref="WithdrawOp"/>.</summary>
    internal long Withdraw(WithdrawOp op)
    {
        var request = FindRequest(op.Id, op.Call);
        if (request is { HasEnded: false })
        {
            if (request.Calls.Without(op.Call) is not { } others)
            {
                var ended = Apply(request, EventOf(op.Cause, request));
                if (ended.State == RequestState.Settled)
                {
                    // Its window keeps the permits. A repeat must not go by that grant, whose instant is over.
                    Remember(ended with { State = RequestState.Cancelled, Settlement = default });
                }

                return request.Grant.LeaseId == default ? request.Cost - ended.Cost : 0;
            }

            if (!others.AreUnknown && (op.Cause != WithdrawCause.NotSaid || request.Calls.Contains(op.Call)))
            {
                Remember(request with { Calls = others });
            }

            return 0;
        }

        Bar(op.Id, op.Call);
        return 0;
    }

    /// <summary>Takes back a request whose grant could not be stored. The same id then asks anew.</summary>
    internal void TakeBack(Guid id)
    {
        if (FindRequest(id) is { } request)
        {
            Apply(request, RequestEvent.Undo);
        }
    }

    /// <summary>Whether another call of the id could go free if a late caller cancelled the request.</summary>
    private readonly bool IsPaymentShared(RequestEntry request) =>
        request is { HasEnded: false, Calls.All: not [_] } && (request.IsOfBalance || _shared.IsQuota);

    private readonly RequestEvent EventOf(WithdrawCause cause, RequestEntry request)
    {
        // Cancelling an expired request would leave it charged. Below reservations, its permits would be granted twice.
        var isReliedOn = HasLevel && request.Grant.ValidAt <= Now && _waiting?.Reservations?.HasAny(Now) == true;
        return (request.State, cause) switch
        {
            (RequestState.Open, WithdrawCause.Overdue) => RequestEvent.Miss,
            (RequestState.Open, WithdrawCause.Refused) when !isReliedOn => RequestEvent.Cancel,
            _ => RequestEvent.Withdraw,
        };
    }

    /// <summary>Makes the messages of a call take nothing, because they may still arrive. A later call can use the id.</summary>
    private void Bar(Guid id, long call)
    {
        if (!Context.IsOutOfIds && FindRequest(id) is null or { State: RequestState.Cancelled } && !IsBarred(id, call))
        {
            var endsAt = Ticks.Add(Now, RequestId.DefaultLifetime.Ticks);
            Remember(new RequestEntry(id, endsAt) { State = RequestState.Cancelled, Calls = new(call), Units = 1, Grant = new(0, Now) });
        }
    }

    internal readonly bool IsBarred(Guid id, long call) =>
        FindRequest(id) is { State: RequestState.Cancelled } cancelled && cancelled.Calls.IsPast(call);

    /// <summary>Finds a request whose repeat takes nothing.</summary>
    internal readonly RequestEntry? FindKnown(Guid id) =>
        FindRequest(id) is { State: RequestState.Open or RequestState.Settled } request && request.EndsAt > Now ? request : null;

    internal readonly RequestEntry? FindRequest(Guid id) => _ledger?.Ids?.Find(id) as RequestEntry;

    /// <inheritdoc cref="RememberedIds.FindByCall"/>
    internal readonly RequestEntry? FindRequest(Guid id, long call) => _ledger?.Ids?.FindByCall(id, call);

    private readonly RequestEntry? FindRequest(SettleOp op) =>
        FindRequest(op.Id) is { } request && (!op.NeedsSecret || request.Secret == default) ? request : _ledger?.Ids?.FindBySecret(op.Id);

    /// <summary>Returns the present level. While the key has no limit, that is the level of the resting balance or quota that paid for a request.</summary>
    private readonly LimiterDecision LevelFor(RequestEntry request) =>
        typeof(TState) == typeof(NoState) && _ledger?.Resting?.All.LastOrDefault(limit => limit.Bucket.IsBalance == request.IsOfBalance) is { } resting
            ? resting.Bucket.Peek(0, Now)
            : Peek(0);

    private readonly SettleAnswer AnswerOf(RequestEntry ended, long returned)
    {
        var answer = new SettleAnswer(ended.Settlement, returned, LevelFor(ended));
        return ended.Settlement.Uncharged == 0 ? answer : answer with { Request = ended.Id, KnownUntil = ended.ForgottenAt };
    }

    internal void Remember(LedgerEntry entry)
    {
        var ids = _ledger?.Ids ?? new();
        ids.Set(entry);
        (_ledger ??= new()).Ids = ids;
        Expire(ids);
    }

    /// <summary>Remembers a request that has just got its permits. They go back if it cannot be stored.</summary>
    internal void RememberGranted(RequestEntry request)
    {
        var earlier = FindRequest(request.Id);
        Remember(request);
        Undo = new UndoOp.OfRequest(request.Id);
        if (earlier is { State: RequestState.Expired } && earlier.Secret != request.Secret)
        {
            _ledger?.Ids?.KeepReplaced(earlier);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Expire(RememberedIds ids)
    {
        while (ids.TakeDue(Now) is { } due)
        {
            ids.KeepExpired(Apply(due, RequestEvent.Expire), Now);
        }
    }

    /// <summary>Makes a transition of <see cref="RequestLife"/>, and moves the permits by which the cost of the request changes.</summary>
    /// <param name="request">The request.</param>
    /// <param name="happened">The event.</param>
    /// <param name="amount">The real cost of a settlement, or the permits of a refund.</param>
    /// <param name="call">The call that ends the request, or a later one; null to keep the request's own.</param>
    /// <returns>The request afterwards. It is settled, not cancelled, if its limit did not take the permits back.</returns>
    private RequestEntry Apply(RequestEntry request, RequestEvent happened, long amount = 0, long? call = null)
    {
        if (RequestLife.Next(request, happened, amount) is not var (state, cost))
        {
            return request;
        }

        var (balance, before) = (Balance, request.Cost);
        var settlement = Move(request, happened, state, cost);
        if (state == RequestState.Expired)
        {
            request.State = state;
        }
        else
        {
            Debug.Assert(RequestEntry.StateOf(settlement) == state || settlement.IsLate || request.Grant.LeaseId != default, "The request has its new state.");
            var hasExtra = settlement.Charged > before && request.IsOfWindow && Now > request.Grant.ValidAt;
            request = request with
            {
                State = RequestEntry.StateOf(settlement),
                Settlement = settlement,
                ExtraAt = hasExtra ? Now : request.ExtraAt,
                Calls = request.Calls.EndedBy(call ?? request.Calls.Latest),
                GraceTicks = request.State == RequestState.Open ? 0 : request.GraceTicks,
            };
            Remember(request);
        }

        AssertBalance(balance, request.IsOfBalance ? before - request.Cost : 0);
        return request;
    }

    /// <summary>Takes or gives back permits, so that the request has a new cost.</summary>
    private Settlement Move(RequestEntry request, RequestEvent happened, RequestState state, long cost)
    {
        var before = request.Cost;
        if (happened is RequestEvent.Withdraw or RequestEvent.Undo)
        {
            TakeBack(request.Grant with { Permits = before }, request.IsOfBalance);
            return default;
        }

        if (happened == RequestEvent.Miss && state == RequestState.Cancelled && !request.IsOfBalance)
        {
            TakeBackOverdue(request.Grant with { Permits = before });
            return default;
        }

        if (request.Grant.LeaseId != default && (state != RequestState.Expired || request.ReturnsAtEnd))
        {
            Return(request.Grant, isOfBalance: false);
            return default;
        }

        if (cost > before)
        {
            return ChargeMore(request, cost - before);
        }

        var left = before - GiveBackExtra(request, before - cost);
        if (cost < left && !GiveBack(request, left - cost))
        {
            return new(left, 0, IsLate: true);
        }

        return state == RequestState.Cancelled ? default : new(cost, 0, IsLate: request.State == RequestState.Expired && happened != RequestEvent.Refund);
    }

    /// <summary>A window counts the extra charge of a settlement from that instant. It was taken last, so it comes back first.</summary>
    /// <returns>The permits that came back.</returns>
    private long GiveBackExtra(RequestEntry request, long most)
    {
        var permits = Math.Min(most, request.Extra);
        return permits > 0 && GiveBack(request with { Grant = new(permits, request.ExtraAt) }, permits) ? permits : 0;
    }

    /// <returns>Whether the limit has taken the permits back.</returns>
    private bool GiveBack(RequestEntry request, long permits)
    {
        var unused = request.Grant with { Permits = permits };
        if (request.IsOfBalance)
        {
            return ReturnToBalance(unused, isProven: true);
        }

        PrepareReturn(unused);
        var bound = HasLog ? RefundBound.Of(request, _log, Now) : default;

        // The permits came from a window that has closed, and the key has had another limit since.
        if (Now >= request.CountsUntil && (HasLevel || _ledger?.Resting is not null))
        {
            return ReturnOfClosedWindow(unused, bound);
        }

        // A reservation is returned as a whole, so that waiting callers move up. A level may owe permits to others, which must not stop the refund.
        if (IsBooked(unused) || (unused.ValidAt > Now && unused == request.Grant))
        {
            return Return(unused, isOfBalance: false);
        }

        var counted = bound.Fit(unused, _shared.Spec, Used, Now);
        var isReturned = !IsBalance && counted.Permits > 0 && (TryCharge(-counted.Permits) || ReturnToLimiter(counted));
        return ReturnBeside(unused, isReturned, bound);
    }

    /// <summary>Charges what a request cost beyond its estimate. If the request's window is over, the present one pays.</summary>
    private Settlement ChargeMore(RequestEntry request, long more)
    {
        var isLate = request.State == RequestState.Expired || (!request.IsOfBalance && request.Cost > 0 && !HasLevel && Now >= request.CountsUntil);
        var charged = request.IsOfBalance ? ChargeBalance(more) : ChargePayer(request, more);
        return new(request.Cost + charged, more - charged, isLate);
    }

    /// <summary>Charges the present limit. If the request came from a longer quota that rests by now, that quota pays as much as it has.</summary>
    private long ChargePayer(RequestEntry request, long permits)
    {
        BookReservations();
        var payer = _ledger?.Resting?.FindQuota(leftSince: request.Grant.ValidAt, longerThan: CountsUse ? Peek(0).ResetAfterTicks : 0);
        payer?.Charge(0, Now);
        var room = Math.Min(permits, payer?.Bucket.Peek(0, Now).Remaining ?? 0);

        // The request of a level keeps one date, by which its refund finds all of it.
        var usedAt = request.IsOfWindow ? Now : Math.Min(Now, request.Grant.ValidAt);
        var charged = ChargeQuotas(permits, usedAt);
        CountBeside(Math.Max(0, room - charged), usedAt);
        payer?.Until = Math.Max(payer.Until, Ticks.Add(Now, payer.Bucket.FreshAfter(Now)));
        return Math.Max(charged, room);
    }

    /// <summary>Takes as many of the permits as the limit has or may owe, and counts them in the quotas that rest.</summary>
    private long ChargeQuotas(long permits, long usedAt)
    {
        var resting = _ledger?.Resting;
        if (IsBalance || (!CountsUse && resting is not null))
        {
            CountBeside(permits, usedAt);
            return resting is { HasQuotas: true } ? permits : 0;
        }

        var charged = Math.Clamp(Limiter.Limit - Limiter.MissingOf(_state, Now) + Limiter.MaxDebt, 0, permits);
        if (charged > 0 && !TryCharge(charged))
        {
            Limiter.Acquire(ref _state, charged, Now);
        }

        CountBeside(charged, usedAt);
        return charged;
    }
}
