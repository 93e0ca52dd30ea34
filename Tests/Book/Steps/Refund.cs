namespace Throttle.Testing.Book.Steps;

/// <summary>Returns permits by attributes, without a decision. A balance takes them above <c>max</c> only as far as it was ever funded.</summary>
[Takes("RefundOp", "AdminBuckets.ReturnAsync")]
internal sealed record Refund(Customer Customer, long Amount, bool HasId) : BookStep
{
    protected override string Text => $"refund {Amount} to {Customer}{(HasId ? ", with an id" : "")}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        try
        {
            return await RefundAsync(run);
        }
        catch (ArgumentException) when (run.Book.Now < run.Book.ClockWasAt && run.Book.MayHaveChangedPayer(Customer))
        {
            // The instant has come twice, perhaps with two payers. The refusal must change nothing.
            return await new Look(Customer).RunAsync(run);
        }
    }

    private async Task<bool> RefundAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer) is not [{ Limit.HasBuckets: true } line] || (line.Credits is { } credits && line.Balance + Amount > Math.Max(credits.Max, line.Account.Funded)))
        {
            return false;
        }

        var at = run.Book.MayHaveChangedPayer(Customer) ? await NextInstantAsync(run) : null;
        var (request, id) = (Customer.Request(run.Book, Amount), HasId ? run.NewId() : null);
        var answer = await run.CallAsync(
            _ => run.RefundAsync(request, id, at),
            BookRun.ErrorOf,
            error => !HasId || (GivesUp && (run.IsUndoneOnFailure || !error.IsOutcomeUnknown)));
        if (BookRun.ErrorOf(answer) is not null)
        {
            return true;
        }

        if (line.Credits is null)
        {
            line.Account.Quota.Return(Amount, isCertain: line.IsLong);
            line.Account.IsQuotaRefunded = true;
        }
        else
        {
            BookException.Expect(true, answer.IsReturned, line, "the mark of success");
            line.Add(Amount);
            if (id is not null)
            {
                line.Account.Refunds.Add(id, (Amount, run.Book.Now));
            }
        }

        line.Compare(answer.Remaining);
        return true;
    }

    /// <summary>After a change of the payer, a refund must name an instant, and not that of the change.</summary>
    private static async Task<DateTimeOffset?> NextInstantAsync(BookRun run)
    {
        await run.Host.PassAsync(TimeSpan.FromMilliseconds(2));
        return run.Clock.GetUtcNow();
    }
}
