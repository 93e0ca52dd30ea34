using Throttle.Core.Buckets;

namespace Throttle.Testing.Book.Steps;

/// <summary>Settles an earlier request at a part or a multiple of its estimate: in time, late, too late, or once more.</summary>
[Takes("SettleOp", "IThrottle.SettleAsync")]
internal sealed record Settle(int Back, int Percent) : BookStep
{
    protected override string Text => $"settle a request ({Back} back) at {Percent} %";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(sale => sale is { Request.Id: not null, Charges.Length: > 0 }), Back) is not { } sale)
        {
            return false;
        }

        Array.ForEach(sale.Charges, charge => run.Book.AllowForPresumedUse(charge.Line.Account));
        var cost = sale.Request.Cost * Percent / 100;
        var answers = await run.CallAsync(
            throttle => throttle.SettleAsync(sale.Decision.Hold!, cost), all => all.Select(rule => rule.Error).FirstOrDefault(error => error is not null));
        foreach (var charge in sale.Charges)
        {
            var answer = answers.SingleOrDefault(rule => rule.Rule.BucketsId == charge.Line.Account.Rule);
            if (answer.Settlement is not null && !charge.IsVoid && run.Trouble == Trouble.None)
            {
                BookException.Expect(!charge.IsOpen, answer.IsRepeated, charge.Line, "the mark of a repeated settlement");
            }

            Enter(run.Book.Now, sale, charge, cost, answer.Settlement);
        }

        return true;
    }

    private static void Enter(DateTimeOffset now, Sale sale, Charge charge, long cost, Settlement? answer)
    {
        if (now >= sale.ForgottenAt)
        {
            BookException.Expect(null, answer, charge.Line, "the settlement of a hold that has ended");
        }
        else if (charge.IsVoid)
        {
            BookException.ExpectBetween(0, charge.IsCertain && !charge.Line.IsShort ? 0 : sale.Request.Cost, answer?.Charged ?? 0, charge.Line, "the charge for a hold that was returned or reset");
        }
        else if (answer is null)
        {
            var mayBeUnknown = charge.MayBeForgotten || (charge.Line.IsShort && !charge.IsCertain)
                || (sale.IsExpired && (!charge.IsOpen || (!sale.IsHold && charge.Line.Credits is null)));
            BookException.Expect(true, mayBeUnknown, charge.Line, $"the memory of {sale.Request.Id!.Text}");
        }
        else if (charge.IsRefunded)
        {
            // A quota does not take back permits that it no longer counts.
            var most = charge.Line.Credits is null ? Math.Max(sale.Request.Cost, charge.Settlement?.Charged ?? 0) : charge.Held;
            BookException.ExpectBetween(charge.Held, most, answer.Value.Charged, charge.Line, "the charge for a request that was refunded");
        }
        else if (charge.Settlement is not null)
        {
            BookException.Expect(charge.Settlement, answer, charge.Line, "the repeated settlement");
        }
        else
        {
            charge.Settle(cost, sale.IsExpired, answer.Value, now);
        }
    }
}
