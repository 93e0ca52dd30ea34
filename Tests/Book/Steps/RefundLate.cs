namespace Throttle.Testing.Book.Steps;

/// <summary>Refunds a request that its bucket does not know, by its instant. The limit of that instant gets the permits.</summary>
internal sealed record RefundLate(Customer Customer) : BookStep
{
    protected override string Text => $"refund the last request of {Customer} by its instant";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.Sales.LastOrDefault() is not { Request.Id: null, Lines: [var line] } sale || sale.Customer != Customer)
        {
            return false;
        }

        var id = run.NewId();
        var first = await run.CallAsync(_ => run.RefundAsync(sale.Request, id, sale.Decision.At), BookRun.ErrorOf);
        var second = await run.CallAsync(_ => run.RefundAsync(sale.Request, id, sale.Decision.At), BookRun.ErrorOf);
        var isPaid = line.Credits is not null || (line.IsLong && line.Account.Quota.IsSamePeriod(sale.At, run.Book.Now));
        BookException.Expect((isPaid, isPaid), (first.IsReturned, second.IsReturned && second.IsRepeated), line, "the mark of success");
        Array.ForEach(sale.Charges, charge => charge.Refund(sale.Request.Cost, run.Book.Now));
        return true;
    }
}
