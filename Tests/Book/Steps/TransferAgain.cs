using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Steps;

/// <summary>The id of an earlier credit or debit is used again, with a multiple of its amount. The balance stays as it is.</summary>
internal sealed record TransferAgain(Customer Customer, int Back, int Factor) : BookStep
{
    /// <summary>For this time, a balance certainly remembers an id.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromDays(35) - AccountBook.LongestStep;

    protected override string Text => $"repeat a credit or debit of {Customer} ({Back} back) with {Factor} times the amount";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.PrepaidLineOf(Customer) is not { } line)
        {
            return false;
        }

        // The latest 64 ids are kept for ever, but without their amounts.
        var isAnyAgeKnown = Math.Abs(Factor) == 1 && line.Account.Transfers.Count <= 64;
        var known = line.Account.Transfers.Where(each => isAnyAgeKnown || run.Book.Now - each.Value.At < Memory);
        if (Pick(known, Back) is not { Key: { } id, Value.Amount: var amount })
        {
            return false;
        }

        if (await run.TransferAsync(line.Account, Customer, amount * Factor, id, GivesUp) is { } result)
        {
            BookException.Expect(Factor == 1 ? CreditOutcome.Repeated : CreditOutcome.OtherAmount, result.Outcome, line, $"the outcome of {id}");
            BookException.Expect(line.Balance, result.Balance, line, "the balance");
        }

        return true;
    }
}
