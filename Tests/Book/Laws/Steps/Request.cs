using Throttle.Core;

namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>A request that names its plan. A second one with the same id is a retry.</summary>
internal sealed record Request(Subscriber Subscriber, long Cost, RequestId? Id = null) : HistoryStep
{
    protected override string Text =>
        $"{Subscriber} {(Id is { IsHold: true } ? "holds" : "asks for")} {Cost}{(Id is null ? "" : $" as {Id.Text}")}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        var request = Subscriber.Request(Cost) with { Id = Id };
        var answer = await run.Throttle.AcquireAsync(request);
        if (answer.Error is { } error)
        {
            throw new BookException($"the call fails without a fault: {error.Reason}");
        }

        if (answer.IsRepeated)
        {
            return "repeated";
        }

        if (answer.IsAllowed)
        {
            run.Grants.Add(new(Subscriber, request, answer));
        }

        PeriodLaw.Check(run, Subscriber, answer);
        var outcome = answer.IsAllowed ? "allowed" : $"refused, retry {Format(answer.RetryAfter)}";
        return $"{outcome}, {answer.Remaining} of {answer.Limit} left, full {Format(answer.ResetAfter)}";
    }

    private static string Format(TimeSpan time) => time == TimeSpan.MaxValue || time < TimeSpan.Zero ? "never" : $"in {time}";
}
