namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Removes the override of a key or a pattern, if there is one.</summary>
internal sealed record RemoveOverride(string Key) : HistoryStep
{
    protected override string Text => $"remove the override of {Key}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        await run.Host.EditAsync(rules => rules.RemoveOverrideAsync(History.RuleId, Key).AsTask());
        return null;
    }
}
