using System.Collections.Frozen;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>The operations that can be sent to other machines.</summary>
internal static class OpRows
{
    private static readonly OpRow[] All =
    [
        new OpRow<PeekOp, LimiterDecision>(
            "peek",
            static (op, pack) => pack.Add(op.Permits, op.MaxWaitTicks),
            static pack => new(pack.Permits(), pack.Length("maxWait")),
            static (decision, pack) => pack.Add(decision),
            static pack => pack.Decision()),
        new OpRow<ReturnOp, ReturnResult>(
            "return",
            static (op, pack) => pack.Add(op.Grant).AddMore(op),
            static pack => pack.More(new ReturnOp(pack.Grant())),
            static (returned, pack) => pack.Add(returned.IsReturned).Add(returned.Present),
            static pack => new(pack.Flag(), pack.Decision())),
        new OpRow<RenewOp, long?>(
            "renew",
            static (op, pack) => pack.Add(op.LeaseId),
            static pack => new(pack.Guid()),
            static (endsAt, pack) => pack.AddOptional(endsAt),
            static pack => pack.Optional()),
        new OpRow<ResetOp, bool>(
            "reset",
            static (_, _) => { },
            static _ => new(),
            static (wasUsed, pack) => pack.Add(wasUsed),
            static pack => pack.Flag()),
        new OpRow<StartOp, StartAnswer>(
            "start",
            static (op, pack) => pack.Add(op.Grant).Add(op.LagTicks),
            static pack => new(pack.Grant(), pack.Length("lag")),
            static (answer, pack) => pack.Add((long)answer.Outcome, answer.WithinTicks + answer.WaitTicks),
            static pack => pack.Start()),
        new OpRow<ReportStartedOp, bool>(
            "started",
            static (op, pack) => pack.Add(op.Grant).Add(op.AgoTicks),
            static pack => new(pack.Grant(), pack.Length("ago")),
            static (isOfUse, pack) => pack.Add(isOfUse),
            static pack => pack.Flag()),
        new OpRow<FactorOp, Factor?>(
            "factor",
            static (op, pack) => pack.AddOptional(op.Set?.Billionths),
            static pack => new(pack.Factor()),
            static (factor, pack) => pack.AddOptional(factor?.Billionths),
            static pack => pack.Factor()),
        new OpRow<HoldersOp, Holders>(
            "holders",
            static (_, _) => { },
            static _ => new(),
            static (holders, pack) =>
            {
                pack.Add(holders.Waiting, holders.Leases.Count);
                foreach (var lease in holders.Leases)
                {
                    pack.Add(lease.Permits, lease.EndsAt);
                }
            },
            static pack => new(pack.Number(), [.. Enumerable.Range(0, pack.Count()).Select(_ => new HeldLease(pack.Number(), pack.Number()))])),
        new OpRow<CreditOp, CreditResult>(
            "credit",
            static (op, pack) =>
            {
                pack.Add(op.Permits);
                pack.AddId(op.Id, op.Call);
            },
            static pack => new(pack.Permits(), pack.Text()) { Call = pack.Call() },
            static (credited, pack) => pack.Add(credited),
            static pack => pack.Credited()),
        new OpRow<PrefetchOp, PrefetchResult>(
            "prefetch",
            static (op, pack) => pack.Add(op.Client, op.Held).Add(op.Returned, op.Wanted),
            static pack => new(pack.Number(), pack.Permits(), pack.Permits(), pack.Permits()),
            static (result, pack) =>
            {
                pack.Add(result.Decision);
                pack.Add(result.Kept, result.LifeTicks).Add(result.RetryAfterTicks);
            },
            static pack => new(pack.Decision(), pack.Number(), pack.Number(), pack.Number())),
        new OpRow<AcquireOnceOp, OnceAnswer>(
            "once",
            static (op, pack) =>
            {
                pack.Add(op.Request.Id);
                pack.Add(op.Request.Content, op.Request.Units).Add(op.Request.ReturnsAtEnd).Add(op.Request.LifeTicks, op.Request.Call);
                pack.Add(op.Permits, op.MaxWaitTicks).Add(op.Given is not null);
                if (op.Given is { } given)
                {
                    pack.Add(given);
                }

                pack.AddMore(op);
            },
            static pack => pack.More(new AcquireOnceOp(
                pack.Request(),
                pack.Permits(),
                pack.Length("maxWait"),
                pack.Flag() ? pack.Grant() : null)),
            static (answer, pack) =>
            {
                pack.Add((long)answer.Outcome);
                pack.Add(answer.Decision);
                pack.AddMore(answer);
            },
            static pack => pack.More(new OnceAnswer((OnceOutcome)pack.Number(), pack.Decision()))),
        new OpRow<SettleOp, SettleAnswer>(
            "settle",
            static (op, pack) =>
            {
                pack.Add(op.Id);
                pack.Add(op.LastCall);
                pack.AddOptional(op.Units);
                pack.AddOptional(op.Price);
                pack.AddMore(op);
            },
            static pack => pack.More(new SettleOp(pack.Guid()) { LastCall = pack.Number(), Units = pack.Optional(), Price = pack.Optional() }),
            WriteSettled,
            ReadSettled),
        new OpRow<DebitOp, CreditResult>(
            "debit",
            static (op, pack) =>
            {
                pack.Add(op.Permits);
                pack.AddId(op.Id, op.Call);
            },
            static pack => new(pack.Permits(), pack.Text()) { Call = pack.Call() },
            static (debited, pack) => pack.Add(debited),
            static pack => pack.Credited()),
        new OpRow<FindReceiptOp, Receipt?>(
            "receipt",
            static (op, pack) =>
            {
                pack.Add(op.Id);
                pack.Add(op.IsOfRefund);
            },
            static pack => new(pack.Text(), pack.Flag()),
            static (receipt, pack) => pack.Add(receipt),
            static pack => pack.Receipt()),
        new OpRow<RefundOp, RefundResult>(
            "refund",
            static (op, pack) =>
            {
                pack.Add(op.Grant).Add(op.Id);
                pack.Add(op.Call);
                pack.AddMore(op);
            },
            static pack => pack.More(new RefundOp(pack.Grant(), pack.Guid(), pack.Number())),
            static (refund, pack) => pack.Add((long)refund.Outcome, refund.IsReturned ? 1 : 0).AddMore(refund),
            static pack => pack.More(new RefundResult((OnceOutcome)pack.Number(), pack.Flag()))),
        new OpRow<ResetOnceOp, (bool WasUsed, bool IsRepeated)>(
            "reset-once",
            static (op, pack) => pack.AddId(op.Id, op.Call),
            static pack => new(pack.Text()) { Call = pack.Call() },
            static (reset, pack) => pack.Add(reset.WasUsed).Add(reset.IsRepeated),
            static pack => (pack.Flag(), pack.Flag())),
        new OpRow<WithdrawOp, long>(
            "withdraw",
            static (op, pack) =>
            {
                pack.Add(op.Id);
                pack.Add(op.Call);
                pack.AddMore(op);
            },
            static pack => pack.More(new WithdrawOp(pack.Guid(), pack.Number())),
            static (returned, pack) => pack.Add(returned),
            static pack => pack.Number()),
        new OpRow<StandingOp, Standing>("standing", static (_, _) => { }, static _ => new(), PackedStanding.Write, PackedStanding.Read),
        new OpRow<PauseOp, LimiterDecision>(
            "pause",
            static (op, pack) => pack.Add(op.Ticks, op.IntervalTicks),
            static pack => new(pack.Length("pause"), Math.Min(pack.Length("interval"), TimeSpan.TicksPerMinute)),
            static (decision, pack) => pack.Add(decision),
            static pack => pack.Decision()),
        new OpRow<FindRequestOp, RequestTrace>(
            "request",
            static (op, pack) =>
            {
                pack.Add(op.Id);
                pack.Add(op.Receipt);
                pack.Add(op.GrantedAt);
            },
            static pack => new(pack.Guid(), pack.Guid(), pack.Number()),
            static (trace, pack) =>
            {
                pack.AddOptional((long?)trace.State);
                pack.Add(trace.PassedOn);
                pack.Add(trace.Excess);
                pack.Add(trace.HasReceipt);
                pack.Add(trace.PassedOnAt);
            },
            static pack => new((RequestState?)pack.Optional(), pack.Guid(), pack.Number(), pack.Flag()) { PassedOnAt = pack.Number() }),
        new OpRow<ChargeExcessOp, SettleAnswer>(
            "excess",
            static (op, pack) =>
            {
                pack.Add(op.Request);
                pack.Add(op.Hold, op.Permits).Add(op.KnownUntil);
            },
            static pack => new(pack.Guid(), pack.Number(), pack.Permits(), pack.Length("until")),
            WriteSettled,
            ReadSettled),
        new OpRow<KeepRequestOp, bool>(
            "keep",
            static (op, pack) =>
            {
                pack.Add(op.Id);
                pack.Add(op.Ticks);
            },
            static pack => new(pack.Guid(), pack.Length("keep")),
            static (isExtended, pack) => pack.Add(isExtended),
            static pack => pack.Flag()),
    ];

    private static readonly FrozenDictionary<string, OpRow> ByName = All.ToFrozenDictionary(row => row.Name, StringComparer.Ordinal);

    private static readonly FrozenDictionary<Type, OpRow> ByType = All.ToFrozenDictionary(row => row.Type);

    /// <summary>Returns the row of an operation.</summary>
    /// <exception cref="ArgumentException">The operation cannot be sent.</exception>
    public static OpRow<TResult> Of<TResult>(IBucketOp<TResult> op)
    {
        ArgumentNullException.ThrowIfNull(op);
        return ByType.TryGetValue(op.GetType(), out var row)
            ? (OpRow<TResult>)row
            : throw new ArgumentException($"{op.GetType().Name} does not go over the wire: {nameof(OpRows)} has no row for it.", nameof(op));
    }

    /// <summary>Returns the row with this name.</summary>
    /// <exception cref="FormatException">There is none.</exception>
    public static OpRow Named(string name) => ByName.TryGetValue(name, out var row)
        ? row
        : throw new FormatException($"The operation is '{name}', which is not known to this version of Throttle; use one of {string.Join(", ", All.Select(r => r.Name))}.");

    private static void WriteSettled(SettleAnswer answer, PackWriter pack)
    {
        pack.Add(answer.Settlement is not null);
        if (answer.Settlement is { } settled)
        {
            pack.Add(settled.Charged, settled.Uncharged).Add(settled.IsLate);
        }

        pack.Add(answer.Returned);
        pack.Add(answer.Present);
        pack.AddMore(answer);
    }

    private static SettleAnswer ReadSettled(PackReader pack) =>
        pack.More(new SettleAnswer(pack.Flag() ? new(pack.Number(), pack.Number(), pack.Flag()) : null, pack.Number(), pack.Decision()));
}
