namespace Throttle.Testing.Book.Steps;

/// <summary>Returns an earlier decision. The permits come back even if the write fails.</summary>
[Takes("ReturnOp", "IThrottle.ReturnAsync")]
internal sealed record ReturnDecision(int Back) : BookStep
{
    protected override string Text => $"return a decision ({Back} back)";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(sale => sale is { IsOpen: true, Charges.Length: > 0 }), Back) is not { } sale
            || Array.Exists(sale.Charges, charge => charge.MayBeForgotten || HasEnded(run.Book, charge) || (sale.Request.Id is null && MayBeCapped(charge))))
        {
            return false;
        }

        Array.ForEach(sale.Charges, charge => run.Book.AllowForPresumedUse(charge.Line.Account));
        if (!await run.Throttle.ReturnAsync(sale.Decision))
        {
            run.NoteFailure();
        }

        foreach (var charge in sale.Charges)
        {
            charge.Return(charge.Held, run.Book.Now);
            charge.IsVoid = true;
        }

        return true;
    }

    /// <summary>Only balances and quotas rest. A limit of a minute ends with its rule.</summary>
    private static bool HasEnded(AccountBook book, Charge charge) =>
        charge.Line.Limit.RefillTicks <= TimeSpan.TicksPerMinute && book.Find(charge.Line.Account.Rule)?.AllLimits.Any(limit => limit.HasBuckets) != true;

    /// <summary>Without an id, a decision is capped like a <see cref="Refund"/>. Only earlier refunds can bring a balance so high.</summary>
    private static bool MayBeCapped(Charge charge) => charge.Line.Credits is not null && charge.Line.Balance + charge.Held > charge.Line.Account.Funded;
}
