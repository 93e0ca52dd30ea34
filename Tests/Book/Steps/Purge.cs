namespace Throttle.Testing.Book.Steps;

/// <summary>Ends all accounts of a rule, whether it is in force or removed.</summary>
[Takes("IRules.PurgeAsync")]
internal sealed record Purge(string Rule) : BookStep
{
    protected override string Text => $"purge the rule {Rule}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        await run.Host.EditAsync(rules => rules.PurgeAsync(run.Book.Find(Rule)?.Id ?? Rule).AsTask());
        run.Book.End(account => account.Rule == Rule);
        return true;
    }
}
