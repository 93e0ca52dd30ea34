namespace Throttle.Testing.Book.Steps;

/// <summary>A refund names the id of an earlier request. It gives back at most what that request costs now, and only once.</summary>
/// <param name="Back">Chooses the request.</param>
/// <param name="Percent">The amount, as a share of the request's cost.</param>
/// <param name="IsByLibrary">Whether a program returns the request itself. That leaves no receipt, so it reaches only an open request.</param>
internal sealed record RefundRequest(int Back, int Percent, bool IsByLibrary) : BookStep
{
    protected override string Text => $"refund {Percent} % of a request ({Back} back) under its id{(IsByLibrary ? ", by the library" : "")}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(sale => sale is { Request.Id: not null, Charges.Length: > 0 }), Back) is not { } sale
            || !sale.ReachesItsAccounts(run.Book)
            || !Array.TrueForAll(sale.Charges, charge => IsKnown(run, sale, charge))
            || (sale is { IsOpen: false, Refund: null } && IsByLibrary))
        {
            return false;
        }

        var request = sale.Request with { Cost = sale.Refund ?? Math.Max(1, sale.Request.Cost * Percent / 100) };
        var answer = await run.CallAsync(
            throttle => IsByLibrary ? throttle.ReturnAsync(request, sale.Decision.At) : run.RefundAsync(request, request.Id!.Text, sale.Decision.At),
            BookRun.ErrorOf,
            error => GivesUp && sale.Charges.Length == 1 && (run.IsUndoneOnFailure || !error.IsOutcomeUnknown));
        if (BookRun.ErrorOf(answer) is not null)
        {
            return true;
        }

        if (sale.Refund is null)
        {
            Array.ForEach(sale.Charges, charge => charge.Refund(request.Cost, run.Book.Now));
            sale.Refund = IsByLibrary ? null : request.Cost;
        }

        await new Look(sale.Customer).RunAsync(run);
        return true;
    }

    /// <summary>Whether the engine must remember the request. Otherwise the refund would be one without a proof.</summary>
    private static bool IsKnown(BookRun run, Sale sale, Charge charge) => charge.IsExact
        && (charge.Line.Credits is not null || charge.Line.IsLong || (charge.IsOpen && run.Trouble != Trouble.Crash))
        && (!sale.IsExpired || (charge.IsOpen && run.Book.Now < sale.ForgottenAt && (sale.IsHold || charge.Line.Credits is not null)));
}
