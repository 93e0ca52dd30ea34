using Throttle.Core.Rules;
using Throttle.Server.Http;

namespace Throttle.Server.Files;

/// <summary>Refuses changes of the rules. Overrides and purges pass, because a rule file does not contain them.</summary>
internal sealed class ReadOnlyRules(IRules store) : IRules
{
    public event Action<RuleSet>? Changed
    {
        add => store.Changed += value;
        remove => store.Changed -= value;
    }

    public RuleSet Current => store.Current;

    public KeyOverrides Overrides => store.Overrides;

    public ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        Current is var set && rules.SequenceEqual(set.Rules) ? new(set) : throw new ApiProblemException(
            409, "rules-read-only", "The rules come from a read-only file (--rules-read-only); change that file at its source. Overrides still work.");

    public ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        store.PurgeAsync(ruleId, expectedVersion, note, cancellationToken);

    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) =>
        store.SetOverrideAsync(value, cancellationToken);

    public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        store.RemoveOverrideAsync(rule, key, note, cancellationToken);
}
