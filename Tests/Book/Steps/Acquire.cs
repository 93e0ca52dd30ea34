using Throttle.Core;

namespace Throttle.Testing.Book.Steps;

/// <summary>A request, a request with an id, or a hold.</summary>
/// <param name="Customer">The subject.</param>
/// <param name="Cost">The permits.</param>
/// <param name="Terms">The terms of the id, whose text is replaced; null for a request without an id.</param>
[Takes("AcquireOnceOp", "WithdrawOp", "UndoOp", "IThrottle.AcquireAsync", "IThrottle.ReserveAsync", "IThrottle.TryReserve", "IThrottle.ReserveEachAsync")]
internal sealed record Acquire(Customer Customer, long Cost, RequestId? Terms) : BookStep
{
    protected override string Text => $"acquire {Cost} of {Customer}{Describe(Terms)}";

    public static string Describe(RequestId? terms) =>
        terms is null ? "" : terms.IsHold ? $", held for {terms.Lifetime}, then {terms.OnExpiry}" : ", with an id";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer) is not { Length: > 0 })
        {
            return false;
        }

        await SendAsync(run, Terms is null ? null : Terms with { Text = run.NewId() });
        return true;
    }

    /// <summary>Sends the request, and books it if it is granted.</summary>
    /// <returns>Whether it was granted.</returns>
    public async Task<bool> SendAsync(BookRun run, RequestId? id)
    {
        var (lines, request) = (run.Book.LinesOf(Customer), Customer.Request(run.Book, Cost, id));
        Announce(run, lines, Cost);
        var decision = await run.CallAsync(throttle => AskAsync(throttle, request), BookRun.ErrorOf, _ => GivesUp || id is null);
        if (!decision.IsAllowed)
        {
            if (BookRun.ErrorOf(decision) is null)
            {
                CheckRefusal(lines, Cost);
            }

            run.NoteFailure();
            return false;
        }

        run.Book.Sell(Customer, request, decision, lines);
        if (run.Trouble == Trouble.None)
        {
            BookException.Expect(false, decision.IsRepeated, Customer, "the mark of a repeated answer");
            Array.ForEach(lines, line => line.CompareGrant(decision.Rules.Single(rule => rule.Rule.BucketsId == line.Account.Rule).Limiter.Remaining));
        }

        return true;
    }

    /// <summary>Tells the quotas of a request before its answer is known.</summary>
    public static void Announce(BookRun run, Line[] lines, long cost)
    {
        foreach (var line in lines.Where(line => line.Limit.HasBuckets))
        {
            line.Account.NoteRequest(cost, run.Book.Now);

            // A short window can end before a failed request is withdrawn.
            line.Account.Quota.MayTake(line.IsShort && run.Trouble != Trouble.None ? cost : 0);
        }
    }

    public static void CheckRefusal(Line[] lines, long cost)
    {
        if (Array.TrueForAll(lines, line => line.Left.Least >= cost))
        {
            throw new BookException($"{cost} are refused, but the book has {string.Join(" and ", lines.Select(line => $"{line.Left.Least} for {line}"))}");
        }
    }

    /// <summary>All these methods must take the same permits, so the cost chooses one.</summary>
    private async ValueTask<Decision> AskAsync(IThrottle throttle, ThrottleRequest request) => (Cost % 4) switch
    {
        1 => throttle.TryReserve(request, out var decision) ? decision : await throttle.ReserveAsync(request),
        2 => (await throttle.ReserveEachAsync([request]))[0],
        _ => await throttle.AcquireAsync(request),
    };
}
