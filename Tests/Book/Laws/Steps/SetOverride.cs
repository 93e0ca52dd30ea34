using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Sets or replaces the override of a key or a pattern, if the rule can have it.</summary>
internal sealed record SetOverride(KeyOverride Value) : HistoryStep
{
    protected override string Text => $"override {Value.Key} with [{Value}]";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        if (Value.ObstacleIn(run.Host.ProcessOf(0).Rules.Current.Rules[0]) is not null)
        {
            return "invalid";
        }

        await run.Host.EditAsync(rules => rules.SetOverrideAsync(Value).AsTask());
        return null;
    }
}
