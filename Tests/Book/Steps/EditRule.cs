using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Steps;

/// <summary>Replaces or adds a rule, or removes it if there is no new one.</summary>
[Takes("IRules.ReplaceAsync")]
internal sealed record EditRule(string Id, Rule? Rule) : BookStep
{
    protected override string Text => Rule is null ? $"remove the rule {Id}" : $"set the rule {Describe(Rule)}";

    public static string Describe(Rule rule) =>
        $"{rule.Id} (by {rule.Key[0]}, {rule.OnChange}): {rule.Limit}{string.Concat(rule.Plans?.All.Select(plan => $"; {plan.Value}: {plan.Limit}") ?? [])}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var edited = Rule is not null && run.Book.Find(Id) is { } present ? Rule with { Id = present.Id, Buckets = present.Buckets } : Rule;
        await run.EditAsync([.. run.Book.Rules.Where(rule => rule.BucketsId != Id).Append(edited).OfType<Rule>()]);
        return true;
    }
}
