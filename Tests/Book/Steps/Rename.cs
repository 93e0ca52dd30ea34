namespace Throttle.Testing.Book.Steps;

/// <summary>Gives a rule a second id, or its first one again. No account changes.</summary>
internal sealed record Rename(string Rule) : BookStep
{
    protected override string Text => $"rename the rule {Rule}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.Find(Rule) is not { } rule)
        {
            return false;
        }

        await run.Host.EditAsync(async rules =>
        {
            var renamed = rules.Current.Renamed(rules.Current.IndexOf(rule.Id), rule.Id == Rule ? $"new-{Rule}" : Rule);
            await rules.ReplaceAsync(renamed);
            run.Book.Versions.Add(Array.FindAll(renamed, each => each.Id != Subscription.Rule.Id));
        });
        return true;
    }
}
