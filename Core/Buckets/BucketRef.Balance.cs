using System.Diagnostics;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>The balance of the key, which is the present limit or rests under another one.</content>
public ref partial struct BucketRef<TState>
{
    /// <summary>Whether the present limit is a prepaid balance.</summary>
    internal readonly bool IsBalance => Limiter is Credits;

    /// <summary>The key's balance, which is negative for a debt; null if it has none.</summary>
    internal readonly long? Balance => ReadBalance()?.State.Balance;

    /// <summary>Whether the key has a balance, and that is only a rest of the initial permits.</summary>
    internal readonly bool HasOnlyInitial => ReadBalance() is var (credits, state) && credits.HasOnlyInitial(state);

    /// <summary>Runs a credit or a debit.</summary>
    /// <param name="permits">1 to <see cref="Limits.MaxPermits"/>.</param>
    /// <param name="isDebit">Whether to take the permits.</param>
    /// <param name="id">The id of the change.</param>
    /// <param name="call">The number of the call, whose messages all get the first answer; 0 if it has none.</param>
    internal CreditResult Book(long permits, bool isDebit, string id, long call)
    {
        var (receiptId, amount) = (CreditOp.ReceiptIdOf(id), Limits.CheckPermits(permits, nameof(permits)) * (isDebit ? -1 : 1));
        if ((IsBalance && Context.Plan is null ? ReadBalance() : BalanceUnderPlan()) is not var (credits, state))
        {
            return new(CreditOutcome.NotCredits, Peek(0));
        }

        var before = state;
        var known = FindReceipt(receiptId);
        var hasTooManyIds = known is null && _ledger?.Ids?.TransferCount >= Limits.MaxCreditIds;
        var outcome = known is not null ? OutcomeOfRepeat(known, amount, call)
            : hasTooManyIds || (call != 0 && IsBarred(receiptId, call)) ? CreditOutcome.TooMuch
            : isDebit ? credits.Debit(ref state, permits, id)
            : credits.Credit(ref state, permits, id, Now);
        if (outcome == CreditOutcome.TooMuch && call != 0)
        {
            Bar(receiptId, call);
        }

        if (known is null && outcome == CreditOutcome.Added)
        {
            RestUnderPlan();
            WriteBalance(state);
            AssertBalance(before.Balance, amount);
            known = KeepReceipt(receiptId, ReceiptKind.Transfer, amount, call, before.Balance, isOfBalance: true);
            Undo = new UndoOp.OfBalance(receiptId, amount, before.Ids) { Initial = InitialOf(credits, before) };
        }

        var receipt = outcome == CreditOutcome.OtherAmount ? null : known?.Effect;
        return new(outcome, credits.Peek(state, 0, Now)) { Balance = state.Balance, Receipt = receipt, HasTooManyIds = hasTooManyIds };
    }

    internal void TakeBack(UndoOp.OfBalance change)
    {
        if (ReadBalance() is { Limiter: { } credits, State: { } state })
        {
            var balance = Math.Clamp(state.Balance - change.Added, -Limits.MaxPermits, Limits.MaxPermits);
            WriteBalance(balance == change.Initial ? credits.Create(Now) : state with { Balance = balance, Ids = change.Ids });
        }

        ForgetReceipt(change.Id);
    }

    private readonly long? InitialOf(Credits credits, in CreditsState state) => credits.IsFresh(state, Now) ? state.Balance : null;

    private static CreditOutcome OutcomeOfRepeat(ReceiptEntry known, long amount, long call) =>
        known.Amount != amount ? CreditOutcome.OtherAmount : known.IsOf(call) ? CreditOutcome.Added : CreditOutcome.Repeated;

    /// <summary>Checks that a balance has moved by just the amount that was booked. So it stays initial + credits − debits − charges.</summary>
    [Conditional("DEBUG")]
    private readonly void AssertBalance(long? before, long booked) =>
        Debug.Assert(before is null || Balance == Math.Min(before.Value + booked, Limits.MaxPermits), "A balance moves only by the amount that is booked.");

    /// <summary>Returns permits to the balance. If the bucket itself knows that they were taken, they always fit.</summary>
    private readonly bool ReturnToBalance(in Grant grant, bool isProven)
    {
        if (ReadBalance() is not var (credits, state))
        {
            return false;
        }

        state.Funded = isProven ? Math.Clamp(state.Balance + grant.Permits, state.Funded, Limits.MaxPermits) : state.Funded;
        var isReturned = credits.Return(ref state, grant, Now);
        WriteBalance(state);
        return isReturned;
    }

    private readonly long ChargeBalance(long permits)
    {
        if (ReadBalance() is not var (credits, state))
        {
            return 0;
        }

        var charged = credits.Charge(ref state, permits);
        WriteBalance(state);
        return charged;
    }

    /// <summary>Returns the balance that a prepaid plan has, or would start with, whichever limit the key has.</summary>
    private readonly (Credits Limiter, CreditsState State)? BalanceUnderPlan()
    {
        if (Context.Plan is not CreditsSpec plan)
        {
            return null;
        }

        var credits = (Credits)((SharedLimiter.With<CreditsState>)SharedLimiter.Of(plan)).Limiter;
        return (credits, ReadBalance() is var (earlier, state) && !earlier.IsFresh(state, Now)
            ? credits.CarryOver(state, earlier, OnChange.CarryOver, Now)
            : credits.Create(Now));
    }

    /// <summary>Makes sure that a balance rests, with the numbers of the plan, unless the present limit is one.</summary>
    private void RestUnderPlan()
    {
        if (!IsBalance)
        {
            var resting = _ledger?.Resting ?? new();
            resting.ReplaceBalance(new(Bucket.Create(Context.Plan!, Now), Now, Ticks.Never));
            (_ledger ??= new()).Resting = resting;
        }
    }

    private readonly (Credits Limiter, CreditsState State)? ReadBalance()
    {
        if (_ledger?.Resting?.Balance?.Bucket is Bucket<CreditsState> resting)
        {
            return ((Credits)resting.Limiter, resting.State);
        }

        return Limiter is Credits credits && _state is CreditsState state ? (credits, state) : null;
    }

    private readonly void WriteBalance(in CreditsState state)
    {
        if (_ledger?.Resting is { Balance.Bucket: Bucket<CreditsState> balance } resting)
        {
            balance.State = state;
            resting.Touch();
        }
        else if (state is TState present)
        {
            _state = present;
        }
    }
}
