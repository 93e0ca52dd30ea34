using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Steps;

/// <summary>Sets the override of a key, or removes it if there is no limit.</summary>
[Takes("IRules.SetOverrideAsync", "IRules.RemoveOverrideAsync")]
internal sealed record Override(string Rule, string Key, LimiterSpec? Limit, TimeSpan? For = null) : BookStep
{
    protected override string Text => Limit is null ? $"remove the override of {Rule}/{Key}" : $"override {Rule}/{Key} with {Limit}{(For is null ? "" : $" for {For}")}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var applies = Limit is null
            ? run.Book.Overrides.Any(each => (each.Rule, each.Key) == (Rule, Key))
            : run.Book.Find(Rule) is { } rule && AccountBook.Fits(Limit, rule);
        if (applies)
        {
            var value = Limit is null ? null : new KeyOverride(run.Book.Find(Rule)!.Id, Key, Limit, EditNote.Program, run.Book.Now + For);
            await run.Host.EditAsync(rules => (value is null ? rules.RemoveOverrideAsync(Rule, Key) : rules.SetOverrideAsync(value)).AsTask());
            run.Book.Override(Rule, Key, value);
        }

        return applies;
    }
}
