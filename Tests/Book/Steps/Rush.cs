using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Steps;

/// <summary>Concurrent requests and credits of one customer. Every third request with an id is sent twice.</summary>
internal sealed record Rush(Customer Customer, int Requests, long Cost, RequestId? Terms, int Credits) : BookStep
{
    protected override string Text => $"at once, {Credits} credits and {Requests} requests of {Cost} for {Customer}{Acquire.Describe(Terms)}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer) is not { Length: > 0 } lines)
        {
            return false;
        }

        // The credits must fit in any order.
        var credited = Array.Find(lines, line => line.Credits is { } credits && line.Balance + (Credits * Cost) <= credits.Max);
        string[] ids = [.. Enumerable.Range(0, credited is null ? 0 : Credits).Select(_ => run.NewId())];
        ThrottleRequest[] requests =
            [.. Enumerable.Range(0, Requests).Select(_ => Customer.Request(run.Book, Cost, Terms is null ? null : Terms with { Text = run.NewId() }))];
        Acquire.Announce(run, lines, Requests * Cost);
        var early = requests[..(Requests / 2)].Select((request, i) => AskAsync(run, request, i)).ToArray();
        var crediting = Task.WhenAll(ids.Select(id => run.TransferAsync(credited!.Account, Customer, Cost, id)));
        var decisions = await Task.WhenAll(early.Concat(requests[(Requests / 2)..].Select((request, i) => AskAsync(run, request, i))));
        foreach (var (id, result) in ids.Zip(await crediting))
        {
            BookException.Expect(CreditOutcome.Added, Transfer.OutcomeOf(run, result!.Value), credited!, "the outcome");
            Transfer.Enter(run, credited!, Cost, id);
        }

        foreach (var (request, decision) in requests.Zip(decisions).Where(pair => pair.Second.IsAllowed))
        {
            run.Book.Sell(Customer, request, decision, lines);
        }

        if (Array.Exists(decisions, decision => !decision.IsAllowed))
        {
            // Otherwise a request may have come before a credit, or met permits that were taken only for a moment.
            if (lines.Length == 1 && ids.Length == 0 && run.Trouble == Trouble.None)
            {
                Acquire.CheckRefusal(lines, Cost);
            }

            run.NoteFailure();
        }

        return true;
    }

    private async Task<Decision> AskAsync(BookRun run, ThrottleRequest request, int number)
    {
        var copies = Terms is not null && number % 3 == 2 ? 2 : 1;
        var decisions = await Task.WhenAll(Enumerable.Range(0, copies).Select(_ => run.AcquireAsync(request, Terms is null || (GivesUp && copies == 1))));
        return Array.Find(decisions, decision => decision.IsAllowed) ?? decisions[0];
    }
}
