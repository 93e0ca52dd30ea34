namespace Throttle.Testing.Book.Steps;

/// <summary>A request whose permits have all come back is sent again with its id. It is charged anew.</summary>
internal sealed record AskAnew(int Back) : BookStep
{
    protected override string Text => $"send a cancelled request ({Back} back) again";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(IsCancelled), Back) is not { } sale || !sale.ReachesItsAccounts(run.Book))
        {
            return false;
        }

        run.Book.Sales.Remove(sale);
        await new Acquire(sale.Customer, sale.Request.Cost, null) { GivesUp = GivesUp }.SendAsync(run, sale.Request.Id);
        return true;
    }

    private static bool IsCancelled(Sale sale) => sale is { Request.Id: not null, Charges.Length: > 0, IsExpired: false }
        && Array.TrueForAll(sale.Charges, charge => charge is { IsOpen: false, Held: 0, IsExact: true, Line.IsShort: false });
}
