using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>An edit of the rules, which changes one of them or adds another one. Nothing may change for callers of the other rules.</summary>
/// <param name="At">The instant in ticks since the beginning.</param>
/// <param name="Caller">The name of the process that edits.</param>
/// <param name="Rule">The new or changed rule.</param>
internal sealed record EditRules(long At, string Caller, Rule Rule) : Step(At)
{
    /// <summary>Whether the caller repeats the edit after an error, because the checks rely on it.</summary>
    public bool IsRepeated { get; init; }

    public override bool Do(Run run) => run.Ready(Caller) is { } node
        && run.Watch(IsRepeated ? run.RepeatAsync(Caller, $"{this}", asking => EditAsync(asking.Rules)) : (Task)EditAsync(node.Rules));

    public override string ToString() => $"{Caller} sets the rule '{Rule.Id}' to {Rule.Limit}{(Rule.Mode == RuleMode.Off ? ", and turns it off" : "")}";

    /// <returns>The rules, or null after an error.</returns>
    private async Task<IRules?> EditAsync(IRules rules)
    {
        try
        {
            await rules.ReplaceAsync([.. rules.Current.Rules.Where(rule => rule.Id != Rule.Id), Rule]);
            return rules;
        }
        catch (FailureException)
        {
            // The rules could not be reached. Nobody may notice anything.
            return null;
        }
    }
}
