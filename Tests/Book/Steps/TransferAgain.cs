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
        if (run.Book.PrepaidLineOf(Customer) is not { } line
            || Pick(line.Account.Transfers.Where(each => run.Book.Now - each.Value.At < Memory), Back) is not { Key: { } id, Value.Amount: var amount })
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
