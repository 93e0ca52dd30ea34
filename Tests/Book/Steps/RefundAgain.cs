namespace Throttle.Testing.Book.Steps;

/// <summary>An earlier refund is sent again with its id. The balance stays as it is.</summary>
internal sealed record RefundAgain(Customer Customer, int Back) : BookStep
{
    protected override string Text => $"repeat a refund to {Customer} ({Back} back)";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer) is not [{ Credits: not null } line]
            || Pick(line.Account.Refunds.Where(each => run.Book.Now - each.Value.At < TransferAgain.Memory), Back) is not { Key: { } id, Value.Amount: var amount })
        {
            return false;
        }

        var answer = await run.CallAsync(_ => run.RefundAsync(Customer.Request(run.Book, amount), id), BookRun.ErrorOf);
        BookException.Expect(true, answer.IsRepeated, line, "the mark of a repeated refund");
        line.Compare(answer.Remaining);
        return true;
    }
}
