using Throttle.Core;
using static Throttle.Testing.Book.OverflowAccount;

namespace Throttle.Testing.Book.Steps;

/// <summary>A call of the customer with an overflow. Each request is sent twice at once, and repeated until it has an answer.</summary>
[Takes("FindRequestOp", "ChargeExcessOp")]
internal sealed record UseOverflow(OverflowAction Action, long Amount = 0) : BookStep
{
    protected override string Text => $"with an overflow: {Action} {Amount}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.Overflow is not { } account || !account.IsCurrent(run.Book.Now))
        {
            return false;
        }

        var running = (Action, account.Sale) switch
        {
            (OverflowAction.Acquire, _) => AcquireAsync(run, account),
            (OverflowAction.MakeRoom, _) => MakeRoomAsync(run, account),
            (OverflowAction.Look, _) => account.CompareAsync(run),
            (OverflowAction.Repeat, { } sale) => RepeatAsync(run, account, sale.Request, sale.Decision),
            (OverflowAction.Settle, { } sale) => SettleAsync(run, account, sale.Decision),
            (OverflowAction.Refund, { } sale) => RefundAsync(run, account, sale.Request),
            _ => null,
        };
        await (running ?? Task.CompletedTask);
        return running is not null;
    }

    private static async Task RepeatAsync(BookRun run, OverflowAccount account, ThrottleRequest request, Decision first)
    {
        var again = await run.AcquireAsync(request, givesUp: false);
        BookException.Expect((true, first.PaidBy), (again.IsRepeated, again.PaidBy), account, "the answer to a repeat");
    }

    private async Task AcquireAsync(BookRun run, OverflowAccount account)
    {
        var request = account.Request(Amount) with { Id = new(run.NewId()) { Lifetime = RequestId.MaxLifetime } };
        var copy = run.Host.ProcessOf(0).Throttle.AcquireAsync(request).AsTask();
        var decision = await run.AcquireAsync(request, givesUp: false);
        var other = await copy;
        run.NoteFailure();
        if (other.IsAllowed)
        {
            BookException.Expect((true, other.PaidBy), (decision.IsAllowed, decision.PaidBy), account, "the answer to a concurrent repeat");
        }

        var isOfAllowance = decision is { IsAllowed: true, PaidBy: null };
        var isRight = isOfAllowance ? Amount <= account.Left : Amount > account.LeastLeft;
        BookException.Expect(true, isRight, account, $"the choice of the payer ({decision})");
        BookException.Expect(isOfAllowance || Price * Amount <= account.Balance, decision.IsAllowed, account, "the permission");
        account.Sale = null;
        if (decision.IsAllowed)
        {
            account.Begin(request, decision);
            account.Charge(isOfAllowance ? Amount : 0, isOfAllowance ? 0 : Price * Amount);
        }
    }

    private async Task MakeRoomAsync(BookRun run, OverflowAccount account)
    {
        var amount = Math.Min(Amount, Size - account.Left - account.OfAllowance);
        var id = run.NewId();
        var at = run.Clock.GetUtcNow();
        await run.CallAsync(_ => run.RefundAsync(account.Request(amount) with { Rule = Allowance }, id, at, Allowance), BookRun.ErrorOf);
        account.Left += amount;
    }

    private async Task SettleAsync(BookRun run, OverflowAccount account, Decision held)
    {
        var settled = await run.CallAsync(
            throttle => throttle.SettleAsync(held.Hold!, Amount), all => all.FirstOrDefault(rule => rule.Error is not null).Error);
        long ChargeOf(string id) => settled.FirstOrDefault(rule => rule.Rule.Id == id).Settlement?.Charged ?? 0;
        if (!account.IsSettled)
        {
            var due = held.PaidBy is null ? Amount : 0;
            var least = Math.Min(due, account.OfAllowance + account.LeastLeft);
            var most = Math.Min(due, account.OfAllowance + account.Left);
            BookException.ExpectBetween(least, most, ChargeOf(Allowance), account, "the charge of the allowance");
            account.Charge(ChargeOf(Allowance), Math.Min(Price * (Amount - ChargeOf(Allowance)), account.OfPurse + account.Balance));
            account.IsSettled = true;
            account.Sale = Amount == 0 ? null : account.Sale;
        }

        BookException.Expect((account.OfAllowance, account.OfPurse), (ChargeOf(Allowance), ChargeOf(Purse)), account, "the charge");
    }

    private async Task RefundAsync(BookRun run, OverflowAccount account, ThrottleRequest request)
    {
        for (var time = 0; time < 2; time++)
        {
            await run.CallAsync(_ => run.RefundAsync(request with { Cost = Amount }, request.Id!.Text), BookRun.ErrorOf);
        }

        var toPurse = Math.Min(Price * Amount, account.OfPurse);
        account.Charge(Math.Max(0, account.OfAllowance - (Amount - (toPurse / Price))), account.OfPurse - toPurse);
        account.Sale = null;
    }
}
