namespace Throttle.Testing.Book.Steps;

/// <summary>A granted request is sent again with its id. It costs nothing more, and a failure does not withdraw the first grant.</summary>
internal sealed record AcquireAgain(int Back) : BookStep
{
    protected override string Text => $"repeat a request ({Back} back)";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(sale => sale is { IsOpen: true, Request.Id: not null, Charges.Length: > 0 }), Back) is not { } sale
            || !Sides(run.Book.LinesOf(sale.Customer)).SequenceEqual(Sides(sale.Lines))
            || Array.Exists(sale.Charges, charge => charge.Line is { MayBeUnread: false, Account.MayBeUnread: true })
            || Array.Exists(sale.Charges, charge => charge.MayBeForgotten || (charge.Line.IsShort && (!charge.IsCertain || run.Trouble == Trouble.Crash))))
        {
            return false;
        }

        var decision = await run.AcquireAsync(sale.Request, GivesUp);
        if (BookRun.ErrorOf(decision) is null)
        {
            BookException.Expect((true, true), (decision.IsAllowed, decision.IsRepeated), sale.Customer, "(allowed, repeated)");
        }

        return true;
    }

    private static IEnumerable<(Account, Type)> Sides(Line[] lines) => lines.Select(line => (line.Account, line.Limit.GetType()));
}
