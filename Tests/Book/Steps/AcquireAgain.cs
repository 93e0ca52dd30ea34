using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Steps;

/// <summary>A granted request is sent again with its id. It costs nothing more, and neither a failure nor a refusal withdraws the first grant.</summary>
internal sealed record AcquireAgain(int Back, RepeatFate Fate = RepeatFate.Granted) : BookStep
{
    protected override string Text => $"repeat a request ({Back} back): {Fate}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (Pick(run.Book.Sales.Where(sale => sale is { IsOpen: true, Request.Id: not null, Charges.Length: > 0 }), Back) is not { } sale
            || sale.Request.Rule != run.Book.Find(sale.Customer.Rule)?.Id
            || !Sides(run.Book.LinesOf(sale.Customer)).SequenceEqual(Sides(sale.Lines))
            || Array.Exists(sale.Charges, charge => charge.MayBeForgotten || (charge.Line.IsShort && (!charge.IsCertain || run.Trouble == Trouble.Crash))))
        {
            return false;
        }

        return await (Fate switch
        {
            RepeatFate.Refused => RefuseAsync(run, sale),
            RepeatFate.InBadBatch => FailBatchAsync(run, sale),
            _ => GrantAsync(run, sale),
        });
    }

    private static IEnumerable<(Account, Type)> Sides(Line[] lines) => lines.Select(line => (line.Account, line.Limit.GetType()));

    private static async Task<bool> RefuseAsync(BookRun run, Sale sale)
    {
        if (sale.Request.Rule is not null)
        {
            return false;
        }

        await run.PutInForceAsync([.. run.Book.Rules, RuleWriter.Plain("closed", new BlockSpec())]);
        BookException.Expect(false, (await run.AcquireAsync(sale.Request, givesUp: false)).IsAllowed, sale.Customer, "the answer of a rule that blocks");
        await run.PutInForceAsync(run.Book.Rules);
        return true;
    }

    private static async Task<bool> FailBatchAsync(BookRun run, Sale sale)
    {
        ThrottleRequest[] batch = [sale.Request, sale.Request with { Cost = sale.Request.Cost + 1 }];
        await Assert.ThrowsAsync<InvalidRequestsException>(async () => await run.Throttle.ReserveEachAsync(batch));
        return true;
    }

    private async Task<bool> GrantAsync(BookRun run, Sale sale)
    {
        var decision = await run.AcquireAsync(sale.Request, GivesUp);
        if (BookRun.ErrorOf(decision) is null)
        {
            BookException.Expect((true, true), (decision.IsAllowed, decision.IsRepeated), sale.Customer, "(allowed, repeated)");
        }

        return true;
    }
}
