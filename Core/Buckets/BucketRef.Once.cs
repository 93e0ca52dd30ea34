using System.Runtime.CompilerServices;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>Requests with an id, which are charged once and can be settled.</content>
public ref partial struct BucketRef<TState>
{
    /// <summary>Runs an <see cref="AcquireOnceOp"/>.</summary>
    internal OnceAnswer AcquireOnce(AcquireOnceOp op)
    {
        var request = op.Request;
        if (_waiting?.Noted?.Find(request.Id) is { IsExpired: false } known)
        {
            // If the request was settled at nothing, its permits were returned, so a new call asks anew.
            if (known.Settlement is not { Charged: 0, IsLate: false })
            {
                return Repeat(known, request);
            }

            if (known.Request.IsSameOrAfter(request.Call))
            {
                return new(OnceOutcome.Late, Peek(0));
            }
        }

        if (NotedGrants.IsProcessFull)
        {
            return new(OnceOutcome.NoRoom, Peek(0));
        }

        var decision = op.Given is { } given ? Again(given) : Acquire(op.Permits, op.MaxWaitTicks);
        if (decision.IsAllowed && (request.Units > 0 || request.IsHold))
        {
            Note(new(request, decision.Grant, Ticks.Add(Now, request.LifeTicks), Ticks.Add(Now, decision.ResetAfterTicks))
            {
                IsOfBalance = IsBalance,
                GraceTicks = request.IsHold ? Ticks.PerDay : IsBalance || IsLeased ? RequestId.MaxLifetime.Ticks : 0,
            });
            Undo = new UndoOp.OfRequest(request.Id);
        }

        return new(OnceOutcome.New, decision) { Secret = request.Secret };
    }

    /// <summary>Runs a <see cref="SettleOp"/>.</summary>
    internal SettleAnswer Settle(SettleOp op)
    {
        if (FindRequest(op) is not { } noted)
        {
            return new(null, 0, Peek(0));
        }

        if (noted.Settlement is { } first)
        {
            return new(first, 0, Peek(0)) { IsRepeated = true };
        }

        var (grant, units) = (noted.Grant, noted.Request.Units);
        var price = op.Price ?? (units > 0 ? grant.Permits / units : op.Units > 0 ? op.FixedPrice : 0);
        if (price is null || (op.HasUnusedAttributes && units > 1))
        {
            return new(null, 0, Peek(0)) { IsInWrongTerms = true };
        }

        var actual = (long)Int128.Min((Int128)price.Value * (op.Units ?? Math.Max(1, units)), Limits.MaxPermits);
        var taken = TakenBy(noted);
        var settlement = grant.LeaseId != default ? EndLease(grant)
            : actual > taken ? ChargeMore(noted, taken, actual - taken)
            : noted.IsExpired ? new(taken, 0, IsLate: true)
            : Refund(noted, actual);
        var last = noted.Request with { Call = op.LastCall };
        NoteSettled(noted with { Request = last.IsSameOrAfter(noted.Request.Call) ? last : noted.Request }, settlement);
        return new(settlement, grant.LeaseId == default ? taken - settlement.Charged : 0, Peek(0));
    }

    /// <summary>Runs a <see cref="WithdrawOp"/>.</summary>
    internal long Withdraw(WithdrawOp op)
    {
        var noted = _waiting?.Noted?.Find(op.Id);
        if (noted is { Settlement: null, IsRepeated: false } && noted.Request.Call == op.Call)
        {
            return TakeBack(op.Id);
        }

        // The call's message may still arrive, and must then take nothing.
        if (!NotedGrants.IsProcessFull && (noted is null || (noted.Settlement is { Charged: 0, IsLate: false } && !noted.Request.IsSameOrAfter(op.Call))))
        {
            NoteSettled(new(new(op.Id, 0, 1, 0, false) { Call = op.Call }, new(0, Now), Ticks.Add(Now, RequestId.DefaultLifetime.Ticks), 0), default);
        }

        return 0;
    }

    /// <summary>Takes back a request whose caller never received the permits. The same id then asks anew.</summary>
    /// <returns>The permits that came back.</returns>
    internal long TakeBack(Guid id)
    {
        if (_waiting?.Noted?.Find(id) is not { } noted)
        {
            return 0;
        }

        var grant = noted.Grant with { Permits = noted.Settlement?.Charged ?? TakenBy(noted) };
        TakeBack(grant, noted.IsOfBalance);
        NoteSettled(noted, default);
        return grant.Permits;
    }

    /// <summary>Returns the permits that an open request has now. Its end may have returned them.</summary>
    private static long TakenBy(NotedGrant noted) =>
        noted is { IsExpired: true, Request.ReturnsAtEnd: true } && (noted.IsOfBalance || noted.EndsAt < noted.CountsUntil) ? 0 : noted.Grant.Permits;

    private readonly NotedGrant? FindRequest(SettleOp op) => _waiting?.Noted?.FindBySecret(op.Id)
        ?? (_waiting?.Noted?.Find(op.Id) is { Receipt: null } noted && (!op.NeedsSecret || noted.Request.Secret == default) ? noted : null);

    private OnceAnswer Repeat(NotedGrant known, RequestNote request)
    {
        if (known.Request.Content != request.Content || known.Request.Units != request.Units)
        {
            return new(OnceOutcome.OtherRequest, Peek(0));
        }

        if (known is { IsRepeated: false, Settlement: null } && known.Request.Call != request.Call)
        {
            Note(known with { IsRepeated = true });
        }

        return new(OnceOutcome.Repeated, Again(known.Grant)) { Secret = known.Request.Secret };
    }

    private void NoteSettled(NotedGrant noted, Settlement settlement) =>
        Note(noted with { Settlement = settlement, GraceTicks = noted.IsExpired ? noted.GraceTicks : 0 });

    private void Note(NotedGrant note)
    {
        var noted = _waiting?.Noted ?? new();
        noted.Set(note);
        (_waiting ??= new()).Noted = noted;
        ForgetNoted();
    }

    /// <summary>Ends requests whose time is over. Their permits come back if the request says so and was not settled.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void ForgetNoted()
    {
        while (_waiting?.Noted is { } noted && noted.TryExpireNext(Now, out var ended))
        {
            Refund(ended, 0);
        }
    }

    /// <summary>Returns the answer to a request that already has its permits.</summary>
    private readonly LimiterDecision Again(in Grant grant)
    {
        var present = Peek(0);
        return LimiterDecision.Allowed(
            present.Limit, present.Remaining, Math.Max(0, grant.ValidAt - Now), present.ResetAfterTicks, grant);
    }

    private Settlement EndLease(in Grant grant)
    {
        Return(grant);
        return new(0, 0, IsLate: false);
    }

    private Settlement Refund(NotedGrant noted, long actual)
    {
        var unused = noted.Grant with { Permits = noted.Grant.Permits - actual };

        // A reservation is returned as a whole, so that waiting callers move up. A level may owe permits to others, which must not stop the refund.
        var isDone = unused.Permits == 0
            || (noted.IsOfBalance ? ReturnToBalance(unused, isProven: true)
                : IsBalance || unused.LeaseId != default || (unused.ValidAt > Now && actual == 0) ? Return(unused, isOfBalance: false)
                : ReturnToResting(unused) | (TryCharge(-unused.Permits) || ReturnToLimiter(unused)));
        return new(isDone ? actual : noted.Grant.Permits, 0, IsLate: !isDone);
    }

    /// <summary>Charges what a request cost beyond its estimate. If the request's window is over, the present one pays.</summary>
    private Settlement ChargeMore(NotedGrant noted, long taken, long more)
    {
        // Only algorithms that forget permits by time do not support charges.
        var isLate = noted.IsExpired || (!noted.IsOfBalance && taken > 0 && !TryCharge(0) && Now >= noted.CountsUntil);
        var charged = noted.IsOfBalance ? ChargeBalance(more) : ChargeQuotas(more);
        return new(taken + charged, more - charged, isLate);
    }

    /// <summary>Takes as many of the permits as the limit has or may owe, and counts them in the quotas that rest.</summary>
    private long ChargeQuotas(long permits)
    {
        if (IsBalance || (!CountsUse && _waiting?.Resting is not null))
        {
            _waiting?.Resting?.Count(permits);
            return _waiting?.Resting is { HasQuotas: true } ? permits : 0;
        }

        var charged = Math.Clamp(Limiter.Limit - Limiter.MissingOf(_state, Now) + Limiter.MaxDebt, 0, permits);
        if (charged > 0 && !TryCharge(charged))
        {
            Limiter.Acquire(ref _state, charged, Now);
        }

        _waiting?.Resting?.Count(charged);
        return charged;
    }
}
