using System.Runtime.CompilerServices;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>The balance of the key, and the changes that leave a receipt: credits, debits, refunds and resets.</content>
public ref partial struct BucketRef<TState>
{
    // Longer than the longest month, so that a billing run can repeat the whole of the last one.
    private const long BalanceReceiptTicks = 35 * Ticks.PerDay;

    /// <summary>Whether the present limit is a prepaid balance.</summary>
    internal readonly bool IsBalance => Limiter is Credits;

    /// <summary>The key's balance, whether it rests or not; null if it has none.</summary>
    internal readonly long? Balance => IsBalance ? Level : (_waiting?.Resting?.Balance?.Bucket as Bucket<CreditsState>)?.State.Balance;

    /// <summary>The permits in the bucket; negative for the debt of a balance.</summary>
    private readonly long Level => IsBalance ? Limiter.Limit - Limiter.MissingOf(_state, Now) : Peek(0).Remaining;

    /// <summary>Runs a credit or a debit.</summary>
    /// <param name="permits">1 to <see cref="Limits.MaxPermits"/>.</param>
    /// <param name="isDebit">Whether to take the permits.</param>
    /// <param name="id">The id of the change.</param>
    /// <param name="call">The number of the call, whose messages all get the first answer; 0 if it has none.</param>
    internal CreditResult Book(long permits, bool isDebit, string id, long call)
    {
        if (Limiter is not Credits credits)
        {
            return new(CreditOutcome.NotCredits, Peek(0));
        }

        var (receiptId, amount) = (CreditOp.ReceiptIdOf(id), Limits.CheckPermits(permits, nameof(permits)) * (isDebit ? -1 : 1));
        if (FindReceipt(receiptId) is { } known)
        {
            return known.Request.Content != amount
                ? new(CreditOutcome.OtherAmount, Peek(0)) { Balance = Level }
                : new(IsOwn(known, call) ? CreditOutcome.Added : CreditOutcome.Repeated, Peek(0)) { Balance = Level, Receipt = known.Receipt };
        }

        ref var state = ref ChangeBalance(out _);
        var before = state;
        var outcome = isDebit ? credits.Debit(ref state, permits, id) : credits.Credit(ref state, permits, id, Now);
        if (outcome == CreditOutcome.Added)
        {
            NoteReceipt(receiptId, amount, call, before.Balance);
            Undo = new UndoOp.OfBalance(receiptId, amount, before.Ids);
        }

        return new(outcome, Peek(0)) { Balance = Level, Receipt = FindReceipt(receiptId)?.Receipt };
    }

    /// <summary>Runs a <see cref="RefundOp"/>.</summary>
    internal (OnceOutcome Outcome, bool IsReturned) Refund(RefundOp op)
    {
        if (FindReceipt(op.Id) is { } known)
        {
            return (known.Request.Content != op.Grant.Permits ? OnceOutcome.OtherRequest : IsOwn(known, op.Call) ? OnceOutcome.New : OnceOutcome.Repeated, false);
        }

        var (before, missing) = (Level, Limiter.MissingOf(_state, Now));
        var resting = _waiting?.Resting?.MostUsed(Now) ?? 0;
        var exhausted = CountsUse && missing >= Limiter.Limit ? Limiter.Save(_state) : null;
        var isReturned = Return(op.Grant);
        var returned = missing - Limiter.MissingOf(_state, Now);
        if (IsBalance)
        {
            ref var state = ref ChangeBalance(out _);
            Undo = new UndoOp.OfBalance(op.Id, returned, state.Ids);
            Credits.MarkUsed(ref state);
        }
        else
        {
            Undo = new UndoOp.OfRefund(op.Id, Math.Clamp(returned, 0, op.Grant.Permits), resting - (_waiting?.Resting?.MostUsed(Now) ?? 0))
            {
                Exhausted = exhausted is null ? null : (Limiter, exhausted),
            };
        }

        if (op.Id != default)
        {
            NoteReceipt(op.Id, op.Grant.Permits, op.Call, before);
        }

        return (OnceOutcome.New, isReturned);
    }

    /// <summary>Runs a <see cref="ResetOnceOp"/>.</summary>
    internal (bool WasUsed, bool IsRepeated) ResetOnce(Guid id, long call)
    {
        if (FindReceipt(id) is { } known)
        {
            return (known.Request.Content == 1, !IsOwn(known, call));
        }

        // A reset forgets all other ids. But the repetition of an earlier reset must not destroy what was bought since.
        var (before, earlier) = (Level, _waiting?.Noted?.All.Where(note => note is { Receipt: not null, Request.Units: 0 }).ToArray());
        PrepareRewind();
        var wasUsed = Reset();
        foreach (var note in earlier ?? [])
        {
            Note(note);
        }

        if (id != default)
        {
            NoteReceipt(id, wasUsed ? 1 : 0, call, before, isOfReset: true);
        }

        return (wasUsed, false);
    }

    internal readonly NotedGrant? FindReceipt(Guid id) => _waiting?.Noted?.Find(id) is { Receipt: not null } noted ? noted : null;

    /// <summary>Makes the present state the one to go back to if the coming change cannot be stored.</summary>
    internal void PrepareRewind() => Undo = new UndoOp.OfState(Limiter, Limiter.Save(_state), _waiting?.Noted, _waiting?.Resting);

    /// <summary>Goes back to an earlier state. This is not possible if the key has another algorithm by now.</summary>
    internal void Rewind(UndoOp.OfState earlier)
    {
        if (earlier.Limiter is ILimiter<TState> previous)
        {
            var state = previous.Restore(earlier.State);
            _state = ReferenceEquals(previous, Limiter) ? state : Limiter.CarryOver(state, previous, OnChange.CarryOver, Now);
            _waiting ??= new();
            (_waiting.Noted, _waiting.Resting) = (earlier.Noted, earlier.Resting);
        }
    }

    internal void TakeBack(UndoOp.OfBalance change)
    {
        ref var state = ref ChangeBalance(out var credits);
        if (credits is not null)
        {
            (state.Balance, state.Ids) = (Math.Clamp(state.Balance - change.Added, -Limits.MaxPermits, Limits.MaxPermits), change.Ids);
        }

        ForgetReceipt(change.Id);
    }

    internal void TakeBack(UndoOp.OfRefund refund)
    {
        var charged = ChargeQuotas(refund.Returned);
        _waiting?.Resting?.Count(Math.Max(0, refund.ReturnedToResting - charged));
        if (refund.Exhausted is var (limiter, saved) && ReferenceEquals(limiter, Limiter) && Limiter.Restore(saved) is var before
            && Limiter.IsAtLeastAsStrict(before, _state, Now))
        {
            _state = before;
        }

        ForgetReceipt(refund.Id);
    }

    private static bool IsOwn(NotedGrant receipt, long call) => call != 0 && receipt.Request.Call == call;

    private void NoteReceipt(Guid id, long amount, long call, long before, bool isOfReset = false) => Note(
        new(new(id, amount, isOfReset ? 0 : 1, 0, false) { Call = call }, new(0, Now), Ticks.Add(Now, IsBalance ? BalanceReceiptTicks : Ticks.PerDay), 0)
        {
            Receipt = new(Now, before, Level),
        });

    // A receipt that has ended replaces the one that a page in storage may hold.
    private void ForgetReceipt(Guid id)
    {
        if (FindReceipt(id) is { } receipt)
        {
            Note(receipt with { EndsAt = 0, IsExpired = true });
        }
    }

    /// <summary>Returns permits to the balance. If the bucket itself knows that they were taken, they always fit.</summary>
    private readonly bool ReturnToBalance(in Grant grant, bool isProven)
    {
        ref var state = ref ChangeBalance(out var credits);
        if (isProven && credits is not null)
        {
            state.Funded = Math.Clamp(state.Balance + grant.Permits, state.Funded, Limits.MaxPermits);
        }

        return credits?.Return(ref state, grant, Now) == true;
    }

    private readonly long ChargeBalance(long permits)
    {
        ref var state = ref ChangeBalance(out var credits);
        return credits?.Charge(ref state, permits) ?? 0;
    }

    /// <summary>Returns the key's balance, whether it rests or not. If there is none, the limiter is null, and the result must not be used.</summary>
    private readonly ref CreditsState ChangeBalance(out Credits? credits)
    {
        if (_waiting?.Resting is { Balance.Bucket: Bucket<CreditsState> balance } resting)
        {
            resting.Touch();
            credits = (Credits)balance.Limiter;
            return ref balance.State;
        }

        credits = Limiter as Credits;
        return ref credits is null ? ref Unsafe.NullRef<CreditsState>() : ref Unsafe.As<TState, CreditsState>(ref _state);
    }
}
