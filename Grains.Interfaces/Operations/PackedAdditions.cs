using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>
/// Packs the parts of operations and results that later formats added. They stand at the end, and are left out while they have their
/// defaults. The rest is then exactly the older format.
/// </summary>
internal static class PackedAdditions
{
    // Stands for a missing length of time before further numbers.
    private const long NoTicks = -1;

    public static void AddMore(this PackWriter pack, ReturnOp op)
    {
        if (op.IsOfBalance is { } isOfBalance)
        {
            pack.Add(isOfBalance);
        }

        if (op.HasReceipt || op.IsOverdue)
        {
            pack.Add(op.ReceiptTicks);
            pack.Add(op.ReceiptId);
        }

        if (op.IsOverdue)
        {
            pack.Add(op.IsOverdue);
        }
    }

    public static ReturnOp More(this PackReader pack, ReturnOp op)
    {
        if (!pack.TryNumber(out var flag))
        {
            return op;
        }

        op = op with { IsOfBalance = flag != 0 };
        if (!pack.TryNumber(out var ticks))
        {
            return op;
        }

        op = op with { ReceiptTicks = Math.Max(0, ticks), ReceiptId = pack.Guid() };
        return op with { IsOverdue = pack.TryNumber(out var overdue) && overdue != 0 };
    }

    public static void AddMore(this PackWriter pack, AcquireOnceOp op)
    {
        if (op.Request.IsHold || op.Request.Secret != default || op.IsWithdrawable)
        {
            pack.Add(op.Request.IsHold).Add(op.Request.Secret);
        }

        if (op.IsWithdrawable)
        {
            pack.Add(true);
        }

        if (op.PassOn != PassOn.Never || op.NotBeforeTicks is not null)
        {
            pack.Add((long)op.PassOn);
        }

        if (op.NotBeforeTicks is { } notBefore)
        {
            pack.Add(notBefore);
        }
    }

    public static AcquireOnceOp More(this PackReader pack, AcquireOnceOp op)
    {
        if (!pack.TryNumber(out var flag))
        {
            return op;
        }

        return op with
        {
            Request = op.Request with { IsHold = flag != 0, Secret = pack.Guid() },
            IsWithdrawable = pack.TryNumber(out _),
            PassOn = pack.TryNumber(out var passOn) ? (PassOn)Math.Clamp(passOn, 0, (long)PassOn.Always) : PassOn.Never,
            NotBeforeTicks = pack.TryNumber(out var notBefore) ? Math.Max(0, notBefore) : null,
        };
    }

    public static void AddMore(this PackWriter pack, WithdrawOp op)
    {
        if (op.Cause != WithdrawCause.NotSaid)
        {
            pack.Add((long)op.Cause);
        }
    }

    public static WithdrawOp More(this PackReader pack, WithdrawOp op)
    {
        if (!pack.TryNumber(out var cause))
        {
            return op;
        }

        var isKnown = cause is (long)WithdrawCause.Refused or (long)WithdrawCause.Overdue;
        return op with { Cause = isKnown ? (WithdrawCause)cause : WithdrawCause.Failed };
    }

    public static void AddMore(this PackWriter pack, in OnceAnswer answer)
    {
        if (answer.Secret != default || answer.IsPassedOn)
        {
            pack.Add(true).Add(answer.Secret);
        }

        if (answer.IsPassedOn)
        {
            pack.Add(true);
        }
    }

    public static OnceAnswer More(this PackReader pack, in OnceAnswer answer) =>
        pack.TryNumber(out _) ? answer with { Secret = pack.Guid(), IsPassedOn = pack.TryNumber(out _) } : answer;

    public static void AddMore(this PackWriter pack, SettleOp op)
    {
        var isOfOneCaller = op.IsOverdue || op.UnusedCall is not null;
        if (op.NeedsSecret || op.HasUnusedAttributes || op.FixedPrice is not null || isOfOneCaller)
        {
            pack.Add(op.NeedsSecret).Add(op.HasUnusedAttributes).AddOptional(op.FixedPrice);
        }

        if (isOfOneCaller)
        {
            pack.Add(op.IsOverdue);
        }

        if (op.UnusedCall is { } call)
        {
            pack.Add(call);
        }
    }

    public static SettleOp More(this PackReader pack, SettleOp op)
    {
        if (!pack.TryNumber(out var flag))
        {
            return op;
        }

        op = op with { NeedsSecret = flag != 0, HasUnusedAttributes = pack.Flag(), FixedPrice = pack.Flag() ? pack.Permits() : null };
        op = op with { IsOverdue = pack.TryNumber(out var overdue) && overdue != 0 };
        return op with { UnusedCall = pack.TryNumber(out var call) ? call : null };
    }

    public static void AddMore(this PackWriter pack, in SettleAnswer answer)
    {
        var isForOverflow = answer.IsPassedOn || answer.Request != default;
        if (answer.IsRepeated || answer.IsInWrongTerms || isForOverflow)
        {
            pack.Add(answer.IsRepeated).Add(answer.IsInWrongTerms);
        }

        if (isForOverflow)
        {
            pack.Add(answer.IsPassedOn).Add(answer.Request);
            pack.Add(answer.KnownUntil);
        }
    }

    public static SettleAnswer More(this PackReader pack, in SettleAnswer answer)
    {
        var read = pack.TryNumber(out var flag) ? answer with { IsRepeated = flag != 0, IsInWrongTerms = pack.Flag() } : answer;
        return pack.TryNumber(out flag) ? read with { IsPassedOn = flag != 0, Request = pack.Guid(), KnownUntil = pack.Number() } : read;
    }

    public static void AddMore(this PackWriter pack, RefundOp op)
    {
        if (op.Request != default || op.ResetAfterTicks is not null || op.NamesPayer)
        {
            pack.Add(true).Add(op.Request);
        }

        if (op.NamesPayer)
        {
            pack.Add(op.ResetAfterTicks ?? NoTicks);
            pack.AddOptional(op.AtMost);
            pack.Add((long)op.Payer);
            pack.Add(op.IsDated);
        }
        else if (op.ResetAfterTicks is { } ticks)
        {
            pack.Add(ticks);
        }
    }

    public static RefundOp More(this PackReader pack, RefundOp op)
    {
        if (!pack.TryNumber(out _))
        {
            return op;
        }

        op = op with { Request = pack.Guid() };
        op = pack.TryNumber(out var ticks) && ticks != NoTicks ? op with { ResetAfterTicks = ticks } : op;
        if (!pack.TryNumber(out var flag))
        {
            return op;
        }

        return op with
        {
            AtMost = flag != 0 ? pack.Permits() : null,
            Payer = (RefundPayer)Math.Clamp(pack.Number(), 0, (long)RefundPayer.Level),
            IsDated = pack.Flag(),
        };
    }

    public static void AddMore(this PackWriter pack, in RefundResult result)
    {
        if (result.WasReturned is { } wasReturned)
        {
            pack.Add(0L);
            pack.Add(wasReturned);
        }
        else if (result.Permits is { } permits)
        {
            pack.Add(permits);
        }
    }

    public static RefundResult More(this PackReader pack, in RefundResult result)
    {
        if (!pack.TryNumber(out var permits))
        {
            return result;
        }

        return pack.TryNumber(out var flag) ? result with { WasReturned = flag != 0 } : result with { Permits = permits };
    }

    /// <summary>Adds the id of a change, and the number of its call if it has one.</summary>
    public static void AddId(this PackWriter pack, string id, long call)
    {
        pack.Add(id);
        if (call != 0)
        {
            pack.Add(call);
        }
    }

    public static long Call(this PackReader pack) => pack.TryNumber(out var call) ? call : 0;

    public static void Add(this PackWriter pack, in CreditResult result)
    {
        pack.Add((long)result.Outcome);
        pack.Add(result.Present);
        if (result.Balance < 0 || result.Receipt is not null || result.HasTooManyIds)
        {
            pack.Add(result.Balance);
            pack.Add(result.Receipt);
        }

        if (result.HasTooManyIds)
        {
            pack.Add(true);
        }
    }

    public static CreditResult Credited(this PackReader pack)
    {
        var result = new CreditResult((CreditOutcome)pack.Number(), pack.Decision());
        return pack.TryNumber(out var balance) ? result with { Balance = balance, Receipt = pack.Receipt(), HasTooManyIds = pack.TryNumber(out _) } : result;
    }

    public static void Add(this PackWriter pack, Receipt? receipt)
    {
        pack.AddOptional(receipt?.At);
        if (receipt is { } known)
        {
            pack.Add(known.Before, known.After);
        }
    }

    public static Receipt? Receipt(this PackReader pack) => pack.Optional() is { } at ? new(at, pack.Number(), pack.Number()) : null;
}
