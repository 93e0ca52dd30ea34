using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>Receipts, and the refunds and resets that leave one.</content>
public ref partial struct BucketRef<TState>
{
    // Longer than the longest month, so that a billing run can repeat the whole of the last one.
    private const long BalanceReceiptTicks = 35 * Ticks.PerDay;

    /// <summary>Runs a <see cref="RefundOp"/>.</summary>
    internal RefundResult Refund(RefundOp op)
    {
        var (known, request) = (FindReceipt(op.Id), FindRequest(op.Request));
        var isRepeat = known is not null && !IsChargedAgain(request, known, op);
        if (NamesOtherRequest(op, isRepeat ? known : null, request))
        {
            return new(OnceOutcome.Late, false);
        }

        if (known is not null && isRepeat)
        {
            var repeat = known.IsOf(op.Call) ? OnceOutcome.New : OnceOutcome.Repeated;
            return new(known.Amount == op.Grant.Permits ? repeat : OnceOutcome.OtherRequest, false) { WasReturned = !known.IsEmpty };
        }

        var deadline = DeadlineOf(op);
        var lacksRequest = op.NeedsRequest && request?.State != RequestState.Open;
        var lacksPayer = request is null && op.Payer is RefundPayer.Nobody or RefundPayer.InDoubt;
        if (lacksRequest || lacksPayer || Now >= deadline)
        {
            return new(OnceOutcome.New, false);
        }

        var isToBalance = request?.IsOfBalance ?? IsOfBalance(op) ?? IsBalance;
        deadline ??= isToBalance ? null : EndOfQuotaReceipt();
        var before = LevelOf(isToBalance);
        var result = isToBalance ? RefundBalance(op, request, out var undo) : RefundQuotas(op, request, out undo);
        Undo = new UndoOp.WithEntries(undo, [known, request]);
        if (op.Id != default)
        {
            var receipt = ReceiptOf(op.Id, ReceiptKind.Refund, op.Grant.Permits, op.Call, before, isToBalance);
            var grantedAt = op.IsDated ? op.Grant.ValidAt : 0;
            Remember(receipt with { EndsAt = deadline ?? receipt.EndsAt, IsEmpty = !result.IsReturned, GrantedAt = grantedAt });
            if (FindRequest(op.Request) is { } refunded)
            {
                Remember(refunded with { IsRefunded = true });
            }
        }

        return result;
    }

    /// <summary>Runs a <see cref="ReturnOp"/> that has a receipt.</summary>
    internal bool ReturnOnce(in Grant grant, Guid receiptId, long receiptTicks)
    {
        var endsAt = Ticks.Add(Now, receiptTicks);
        if (FindReceipt(receiptId) is { } known)
        {
            if (endsAt < known.EndsAt)
            {
                Remember(known with { EndsAt = endsAt });
            }

            return false;
        }

        if (grant.Permits == 0 || IsBalanceNew())
        {
            return false;
        }

        var before = LevelOf(isBalance: true);
        var isReturned = Return(grant, isOfBalance: true);
        var receipt = ReceiptOf(receiptId, ReceiptKind.Refund, grant.Permits, call: 0, before, isOfBalance: true);
        Remember(receipt with { EndsAt = endsAt });
        return isReturned;
    }

    /// <summary>Runs a <see cref="ResetOnceOp"/>.</summary>
    internal (bool WasUsed, bool IsRepeated) ResetOnce(Guid id, long call)
    {
        if (FindReceipt(id) is { } known)
        {
            return (known.Amount == 1, !known.IsOf(call));
        }

        // A reset forgets all other ids. But the repetition of an earlier reset must not destroy what was bought since.
        var (before, earlier) = (LevelOf(IsBalance), _ledger?.Ids?.All.Where(entry => entry is ReceiptEntry { Kind: ReceiptKind.Reset }).ToArray());
        PrepareRewind();
        var wasUsed = Reset();
        Restore(earlier ?? []);
        if (id != default)
        {
            KeepReceipt(id, ReceiptKind.Reset, wasUsed ? 1 : 0, call, before, IsBalance);
        }

        return (wasUsed, false);
    }

    /// <summary>Whether the balance is as new. No grant of it can be open then, except one from before a reset or an erasure.</summary>
    internal readonly bool IsBalanceNew() => ReadBalance() is { } balance && balance.Limiter.IsFresh(balance.State, Now);

    internal readonly ReceiptEntry? FindReceipt(Guid id) => _ledger?.Ids?.Find(id) as ReceiptEntry;

    /// <summary>Makes the present state the one to go back to if the coming change cannot be stored.</summary>
    internal void PrepareRewind() => Undo = new UndoOp.OfState(Limiter, Limiter.Save(_state), _ledger, _waiting?.Bookings);

    /// <summary>Goes back to an earlier state. This is not possible if the key has another algorithm by now.</summary>
    internal void Rewind(UndoOp.OfState earlier)
    {
        if (earlier.Limiter is ILimiter<TState> previous)
        {
            var state = previous.Restore(earlier.State);
            _state = ReferenceEquals(previous, Limiter) ? state : Limiter.CarryOver(state, previous, OnChange.CarryOver, Now);
            _ledger = earlier.Ledger;
            if (earlier.Bookings is Bookings<TState> bookings)
            {
                _waiting ??= new();
                _waiting.Bookings = bookings;
            }
        }
    }

    internal void TakeBack(UndoOp.OfRefund refund)
    {
        var saved = refund.Saved is { } states && ReferenceEquals(states.Limiter, Limiter) ? refund.Saved : null;
        var isUntouched = saved is not null && Limiter.Save(_state).AsSpan().SequenceEqual(saved.Value.After);
        var usedAt = Math.Min(Now, refund.GrantedAt);
        var charged = ChargeQuotas(refund.Returned, usedAt);
        CountBeside(Math.Max(0, refund.ReturnedToResting - charged - refund.Unbooked), usedAt);
        if (saved is not null && Limiter.Restore(saved.Value.Before) is var before
            && (isUntouched || (Limiter.MissingOf(before, Now) >= Limiter.Limit && Limiter.IsAtLeastAsStrict(before, _state, Now))))
        {
            _state = before;
        }

        if (refund.Unbooked > 0)
        {
            var grant = new Grant(refund.Unbooked, refund.GrantedAt);
            var allowed = LimiterDecision.Allowed(Limiter.Limit, 0, 0, Math.Max(0, grant.ValidAt - Now), grant);
            _waiting ??= new();
            _waiting.Book(allowed, Limiter, waiter: null, Now);
            CountBeside(grant.Permits, grant.ValidAt);
        }

        ForgetReceipt(refund.Id);
    }

    /// <summary>Puts entries back that a change has replaced.</summary>
    internal void Restore(IEnumerable<LedgerEntry> entries)
    {
        foreach (var entry in entries)
        {
            Remember(entry);
        }
    }

    /// <summary>Whether the instant of a refund shows that its id belongs to another request of a balance or a quota by now.</summary>
    /// <param name="op">The refund.</param>
    /// <param name="repeated">The receipt that the refund seems to repeat; null for none.</param>
    /// <param name="request">The latest request with the id.</param>
    private readonly bool NamesOtherRequest(RefundOp op, ReceiptEntry? repeated, RequestEntry? request)
    {
        if (!op.IsDated || !(IsBalance || _shared.IsQuota))
        {
            return false;
        }

        // A caller may have dropped the decimals of the instant.
        var named = op.Grant.ValidAt;
        if (repeated is not null)
        {
            return repeated.GrantedAt > 0 && named - repeated.GrantedAt > Ticks.PerSecond && named <= repeated.Effect.At;
        }

        // The excess of a settlement has no secret, and is younger than its request.
        return request is { Grant.Permits: > 0 } && request.Secret != default && request.Grant.ValidAt - named > Ticks.PerSecond;
    }

    /// <summary>Whether a request was charged anew after the refund of a receipt, so that a later call with that id is a new refund.</summary>
    /// <remarks>A cancelled request has nothing to refund, so a call with the receipt's amount more likely repeats the earlier refund.</remarks>
    private readonly bool IsChargedAgain(RequestEntry? request, ReceiptEntry refund, RefundOp op)
    {
        if (RequestNote.IsSameOrAfter(refund.Call, op.Call))
        {
            return false;
        }

        var named = op.Grant.ValidAt;
        if (request is null)
        {
            return op.IsDated && IsOfEarlierRequest(refund, named);
        }

        var namesEarlierRequest = op.IsDated && !refund.Precedes(named) && named < request.Grant.ValidAt;
        return request is { IsRefunded: false, Grant.Permits: > 0 } && !namesEarlierRequest && refund.Effect.At <= request.Grant.ValidAt
            && (request.State != RequestState.Cancelled || refund.Amount != op.Grant.Permits || (op.IsDated && refund.Precedes(named)));
    }

    private readonly bool IsOfEarlierRequest(ReceiptEntry refund, long grantedAt) => refund.Precedes(grantedAt) && grantedAt <= Now;

    /// <summary>
    /// Returns the instant from which the grant of a known answer stays spent; null for any other refund. Its receipt lasts just as long,
    /// so a fast limit keeps few receipts, and a late repeat gives nothing back.
    /// </summary>
    private static long? DeadlineOf(RefundOp op) => op.ResetAfterTicks switch
    {
        null => null,
        Ticks.Never => Ticks.Add(op.Grant.ValidAt, BalanceReceiptTicks),
        { } ticks => Ticks.Add(op.Grant.ValidAt, Math.Max(ticks, TimeSpan.TicksPerMinute)),
    };

    /// <summary>Whether an unknown request was paid from the balance; null if the present limit paid.</summary>
    private readonly bool? IsOfBalance(RefundOp op) => op.Payer switch
    {
        RefundPayer.Balance => true,
        RefundPayer.Quota or RefundPayer.ClosedWindow or RefundPayer.Level => false,
        RefundPayer.LastPlan when Context.Plan is { HasBuckets: true } plan => plan is CreditsSpec,

        // Clients of earlier releases name only the plan.
        _ when Context is { HasOverride: false, Plan: { HasBuckets: true } plan } && !IsLeased => op.IsOfBalance ?? plan is CreditsSpec,
        _ => op.IsOfBalance,
    };

    /// <summary>A repeat of a refund would pay again for as long as a quota counts the present use.</summary>
    private readonly long EndOfQuotaReceipt()
    {
        var resting = _ledger?.Resting?.All.Max(limit => limit.Bucket.IsBalance ? null : (long?)limit.Until) ?? 0;
        var counted = Math.Max(resting - Now, CountsUse ? Peek(0).ResetAfterTicks : 0);
        return Ticks.Add(Now, Math.Clamp(counted, Ticks.PerDay, BalanceReceiptTicks));
    }

    private RefundResult RefundBalance(RefundOp op, RequestEntry? request, out UndoOp undo)
    {
        // As with a credit, the plan of the refund gives the numbers, and the key need not have a balance yet.
        if (request is null && op.ResetAfterTicks is null && BalanceUnderPlan() is { } planned)
        {
            var raised = planned.State;
            var isReturned = planned.Limiter.Return(ref raised, op.Grant, Now);
            Credits.MarkUsed(ref raised);
            RestUnderPlan();
            WriteBalance(raised);
            undo = new UndoOp.OfBalance(op.Id, raised.Balance - planned.State.Balance, planned.State.Ids)
            {
                Initial = InitialOf(planned.Limiter, planned.State),
            };
            return new(OnceOutcome.New, isReturned);
        }

        var before = ReadBalance()?.State ?? default;
        var result = GiveBack(op, request);
        undo = new UndoOp.OfBalance(op.Id, (Balance ?? 0) - before.Balance, before.Ids);
        if (request is null && ReadBalance() is var (_, state))
        {
            Credits.MarkUsed(ref state);
            WriteBalance(state);
        }

        return result;
    }

    private RefundResult RefundQuotas(RefundOp op, RequestEntry? request, out UndoOp undo)
    {
        if (request is { Cost: > 0 })
        {
            // The undo must not take this for a part of the refund.
            PrepareReturn(request.Grant with { Permits = Math.Min(request.Cost, op.AtMost ?? op.Grant.Permits) });
        }

        var (missing, resting) = (Limiter.MissingOf(_state, Now), _ledger?.Resting?.MostUsed(Now) ?? 0);
        var before = (CountsUse && missing >= Limiter.Limit) || (HasLevel && missing <= op.Grant.Permits) ? Limiter.Save(_state) : null;
        var booked = BookedPermits;
        var result = GiveBack(op, request);
        var returned = Math.Clamp(missing - Limiter.MissingOf(_state, Now), 0, op.Grant.Permits);
        undo = new UndoOp.OfRefund(op.Id, returned, resting - (_ledger?.Resting?.MostUsed(Now) ?? 0))
        {
            GrantedAt = (request?.Grant ?? op.Grant).ValidAt,
            Unbooked = booked - BookedPermits,
            Saved = before is null ? null : (Limiter, before, Limiter.Save(_state)),
        };
        return result;
    }

    private RefundResult GiveBack(RefundOp op, RequestEntry? request)
    {
        if (request is null)
        {
            return new(OnceOutcome.New, GiveBackUnknown(op));
        }

        var returned = request.Cost - Apply(request, RequestEvent.Refund, op.AtMost ?? op.Grant.Permits, op.Call).Cost;
        return new(OnceOutcome.New, returned > 0, returned);
    }

    private bool GiveBackUnknown(RefundOp op)
    {
        var isAhead = op is { IsDated: true, Grant.Permits: > 0 } && op.Grant.ValidAt > Now;
        if (isAhead && _waiting?.FindInstant(op.Grant, Limiter) is { } instant)
        {
            op = op with { Grant = op.Grant with { ValidAt = instant } };
        }
        else if (MayMeanBooking(op))
        {
            return false;
        }

        var bound = HasLog ? RefundBound.Of(op, _log) : default;
        if (op.Payer == RefundPayer.ClosedWindow)
        {
            return ReturnOfClosedWindow(op.Grant, bound);
        }

        return IsOfBalance(op) is { } isOfBalance ? Return(op.Grant, isOfBalance, bound) : Return(op.Grant);
    }

    /// <summary>Booked permits are not charged yet. If a refund gave them to the limiter, they could be used twice.</summary>
    private readonly bool MayMeanBooking(RefundOp op)
    {
        if (!HasBookings || op.ResetAfterTicks is not null || IsOfBalance(op) == true)
        {
            return false;
        }

        if (op.IsDated)
        {
            return op.Grant.ValidAt > Now && Limiter is not (FixedWindow or BillingWindow);
        }

        // A quota that covers its bookings has the right sum either way.
        return HasLevel && (!_shared.IsQuota || Limiter.Peek(_state, 0, Now).Remaining < BookedPermits);
    }

    /// <summary>Returns the balance, or the permits that the present limit has left.</summary>
    private readonly long LevelOf(bool isBalance) => isBalance ? Balance ?? BalanceUnderPlan()?.State.Balance ?? 0 : Peek(0).Remaining;

    private readonly ReceiptEntry ReceiptOf(Guid id, ReceiptKind kind, long amount, long call, long before, bool isOfBalance)
    {
        var endsAt = Ticks.Add(Now, isOfBalance ? BalanceReceiptTicks : Ticks.PerDay);
        return new(id, endsAt, kind, amount, call, new(Now, before, LevelOf(isOfBalance)));
    }

    private ReceiptEntry KeepReceipt(Guid id, ReceiptKind kind, long amount, long call, long before, bool isOfBalance)
    {
        var receipt = ReceiptOf(id, kind, amount, call, before, isOfBalance);
        Remember(receipt);
        return receipt;
    }

    // A receipt that has ended replaces the one that a page in storage may hold.
    private void ForgetReceipt(Guid id)
    {
        if (FindReceipt(id) is { } receipt)
        {
            Remember(receipt with { EndsAt = 0 });
        }
    }
}
