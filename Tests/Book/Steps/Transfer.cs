using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Steps;

/// <summary>A credit, or a debit if the amount is negative.</summary>
[Takes("CreditOp", "DebitOp", "AdminBuckets.TransferAsync")]
internal sealed record Transfer(Customer Customer, long Amount) : BookStep
{
    protected override string Text => $"{(Amount > 0 ? "credit" : "debit")} {Math.Abs(Amount)} to {Customer}";

    /// <summary>During a fault, the first answer that arrives may be that of a repeated call.</summary>
    public static CreditOutcome OutcomeOf(BookRun run, CreditResult result) =>
        result.Outcome == CreditOutcome.Repeated && run.Trouble != Trouble.None ? CreditOutcome.Added : result.Outcome;

    public static void Enter(BookRun run, Line line, long amount, string id)
    {
        line.Add(amount);
        line.Account.Transfers.Add(id, (amount, run.Book.Now));
    }

    /// <summary>Credits one permit to each balance that <see cref="Account.MayBeNew"/>. The receipt tells which of the two allowed values it had.</summary>
    public static async Task ResolveNewAsync(BookRun run)
    {
        string?[] plans = [null, "gold", "trial"];
        foreach (var (account, plan) in run.Book.Accounts.SelectMany(_ => plans, (account, plan) => (account, plan)).ToArray())
        {
            var customer = new Customer(account.Key, plan, account.Rule);
            if (account.MayBeNew && run.Book.PrepaidLineOf(customer) is { Credits: { } credits } line)
            {
                var id = run.NewId();
                var result = (await run.TransferAsync(account, customer, 1, id))!.Value;
                account.Balance = result.Receipt?.Before == credits.Initial ? null : account.Balance;
                Check(run, line, 1, id, result);
            }
        }
    }

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.PrepaidLineOf(Customer) is not { } line)
        {
            return false;
        }

        var id = run.NewId();
        if (await run.TransferAsync(line.Account, Customer, Amount, id, GivesUp) is { } result)
        {
            Check(run, line, Amount, id, result);
        }

        return true;
    }

    private static void Check(BookRun run, Line line, long amount, string id, CreditResult result)
    {
        var fits = amount > 0 ? line.Balance + amount <= line.Credits!.Max : line.Balance + amount >= -line.Credits!.Debt;
        BookException.Expect(fits ? CreditOutcome.Added : CreditOutcome.TooMuch, OutcomeOf(run, result), line, $"at a balance of {line.Balance}, the outcome");
        if (fits)
        {
            BookException.Expect((line.Balance, line.Balance + amount), (result.Receipt?.Before, result.Receipt?.After), line, "the receipt");
            Enter(run, line, amount, id);
        }

        BookException.Expect(line.Balance, result.Balance, line, "the balance");
    }
}
