using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Puts a version of the rule in force, which may be an earlier one.</summary>
internal sealed record Edit(Rule Rule) : HistoryStep
{
    protected override string Text =>
        $"rule ({Rule.OnChange}): [{Rule.Limit}]{string.Concat(Rule.Plans?.All.Select(plan => $" {plan.Value} [{plan.Limit}]") ?? [])}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        await run.Host.EditAsync(rules => rules.ReplaceAsync([Rule]).AsTask());
        run.OnChanges.Add(Rule.OnChange);
        return null;
    }
}
