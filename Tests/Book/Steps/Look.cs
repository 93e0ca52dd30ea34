namespace Throttle.Testing.Book.Steps;

/// <summary>Compares a customer's accounts with the book, without taking anything.</summary>
internal sealed record Look(Customer Customer) : BookStep
{
    protected override string Text => $"look at {Customer}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var lines = run.Book.LinesOf(Customer);
        foreach (var line in lines)
        {
            var request = (Customer with { Rule = line.Account.Rule }).Request(run.Book, 0);
            var answer = await run.CallAsync(throttle => throttle.PeekAsync(request), BookRun.ErrorOf);
            line.Compare(answer.Remaining);
        }

        return lines.Length > 0;
    }
}
