using Throttle.Core.Rules;

namespace Throttle.Server.Applications;

/// <summary>
/// Keeps a history in memory for rules that have none. Edits through this class have their author. All others, such as a reload of the
/// configuration, have the author <see cref="EditNote.Program"/>.
/// </summary>
internal sealed class RecordedRules : IRules, IDisposable
{
    // A store announces an edit within the call that makes it, but without its note.
    private readonly AsyncLocal<Edit?> _edit = new();
    private readonly Lock _gate = new();
    private readonly IRules _store;

    public RecordedRules(IRules store, TimeProvider clock)
    {
        _store = store;
        History = new(clock);
        store.Changed += OnChanged;
        Record(store.Current, EditNote.Start);
    }

    public event Action<RuleSet>? Changed
    {
        add => _store.Changed += value;
        remove => _store.Changed -= value;
    }

    public RuleHistory History { get; }

    public RuleSet Current => _store.Current;

    public KeyOverrides Overrides => _store.Overrides;

    public async ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        _edit.Value = new(rules, note);
        return await _store.ReplaceAsync(rules, expectedVersion, note, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<RuleSet> PurgeAsync(
        string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default)
    {
        _edit.Value = new(Current.Rules, note?.ForPurge(ruleId));
        return await _store.PurgeAsync(ruleId, expectedVersion, note, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) =>
        _store.SetOverrideAsync(value, cancellationToken);

    public ValueTask<KeyOverride?> RemoveOverrideAsync(
        string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _store.RemoveOverrideAsync(rule, key, note, cancellationToken);

    public void Dispose() => _store.Changed -= OnChanged;

    private void OnChanged(RuleSet set)
    {
        // Before an edit, a rule file announces changes that somebody else has saved.
        var note = _edit.Value is { } edit && edit.Rules.SequenceEqual(set.Rules) ? edit.Note : null;
        Record(set, note ?? EditNote.Program);
    }

    private void Record(RuleSet set, EditNote note)
    {
        lock (_gate)
        {
            if (History.Latest is not { } latest || latest.Version.Number < set.Version)
            {
                History.Add(set, note);
            }
        }
    }

    private sealed record Edit(IReadOnlyList<Rule> Rules, EditNote? Note);
}
