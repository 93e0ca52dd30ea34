namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Refunds a request, if it was granted, with its id, its attributes and its instant.</summary>
internal sealed record RefundById(string Id, long Permits) : HistoryStep
{
    private const string Returned = "returned";

    /// <summary>Whether to look at the levels before and after.</summary>
    public bool IsMeasured { get; init; }

    protected override string Text => $"refund {Permits} of {Id}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        if (run.FindGrant(Id) is not { } grant)
        {
            return null;
        }

        var before = IsMeasured ? await RefundLaw.MeasureAsync(run, grant.Subscriber) : null;
        var outcome = await RefundAsync(run, grant);
        var claimed = outcome == Returned ? Permits : 0;
        if (before is not null)
        {
            RefundLaw.Check(run, grant, claimed, before, await RefundLaw.MeasureAsync(run, grant.Subscriber));
        }

        grant.Refunded = Math.Max(grant.Refunded, claimed);
        return outcome;
    }

    private async Task<string> RefundAsync(HistoryRun run, GrantedRequest grant)
    {
        try
        {
            var refund = grant.Request with { Cost = Permits, Id = new(Id) { IsOfRefund = true } };
            var answer = await run.Throttle.ReturnAsync(refund, grant.Decision.At);
            if (answer.IsRepeated)
            {
                return "repeated";
            }

            return answer.IsReturned ? Returned : "not returned";
        }
        catch (ArgumentException)
        {
            return "refused";
        }
    }
}
