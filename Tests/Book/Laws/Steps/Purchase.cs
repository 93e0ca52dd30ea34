using Throttle.Server.Audit;

namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Buys credits, with or without the name of the prepaid plan.</summary>
internal sealed record Purchase(string Key, long Permits, string Id, string? Plan) : HistoryStep
{
    protected override string Text => $"{Key} buys {Permits}{(Plan is null ? "" : $" under {Plan}")}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        var answer = await run.Throttle.RunAsync(History.RuleId, Key, new Transfer(IsDebit: false, Permits, Id, Plan).ToOp());
        var result = answer!.Value.Value;
        return result.Receipt is null ? $"{result.Outcome}" : $"{result.Outcome}, balance {result.Balance}";
    }
}
