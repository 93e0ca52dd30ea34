namespace Throttle.Core.Rules;

/// <summary>The overrides of one rule. Reading is safe at any time. Changes are made one at a time.</summary>
internal sealed class RuleOverrides
{
    private readonly OverrideTable _whole = new(KeyPatternKind.Whole);
    private readonly OverrideTable _starts = new(KeyPatternKind.Start);
    private readonly OverrideTable _ends = new(KeyPatternKind.End);
    private volatile bool _isChanging;

    /// <summary>Locks this object for a change in several steps.</summary>
    public Change BeginChange()
    {
        Monitor.Enter(this);
        _isChanging = true;
        return new(this);
    }

    /// <summary>Returns the latest change of a key's overrides, once <see cref="Find"/> sees all of it; 0 for none.</summary>
    public long LastChange(string key, long now)
    {
        var changedAt = Trace(key, now, null);
        if (changedAt == 0 || !_isChanging)
        {
            return changedAt;
        }

        lock (this)
        {
            return Trace(key, now, null);
        }
    }

    /// <summary>Returns the rule with the limit of the most specific override for a key; null if there is none.</summary>
    public Rule? Find(Rule rule, string key, long now, bool isForBucket)
    {
        if (_whole.Find(rule, key, now, isForBucket) is (_, { } own))
        {
            return own;
        }

        var start = _starts.Find(rule, key, now, isForBucket);
        var end = _ends.Find(rule, key, now, isForBucket);
        return end.Length > start.Length ? end.Rule : start.Rule;
    }

    /// <summary>Visits the present and earlier overrides that match a key, and returns the latest of their changes; 0 for none.</summary>
    public long Trace(string key, long now, List<(int Rank, DatedOverride Override)>? found)
    {
        var ofPatterns = Math.Max(_starts.Trace(key, now, found), _ends.Trace(key, now, found));
        return Math.Max(ofPatterns, _whole.Trace(key, now, found));
    }

    public IEnumerable<DatedOverride> AllPast() => _whole.AllPast().Concat(_starts.AllPast()).Concat(_ends.AllPast());

    public DatedOverride[] GetPast(string name) => KeyPattern.Of(name) is { } pattern ? TableOf(pattern).GetPast(pattern.Text) : [];

    public void SetPast(string name, DatedOverride[] past)
    {
        if (KeyPattern.Of(name) is { } pattern)
        {
            TableOf(pattern).SetPast(pattern.Text, past);
        }
    }

    public DatedOverride? Get(string name) => KeyPattern.Of(name) is { } pattern ? TableOf(pattern).Get(pattern.Text) : null;

    public IEnumerable<KeyOverride> All() => _whole.All().Concat(_starts.All()).Concat(_ends.All());

    /// <returns>The override before, or null.</returns>
    public KeyOverride? Set(KeyOverride value, long setAt)
    {
        var pattern = KeyPattern.Of(value.Key) ?? throw new ArgumentException($"'{value.Key}' is not the key of an override.", nameof(value));
        return TableOf(pattern).Set(pattern.Text, value, setAt);
    }

    /// <returns>The override before, or null.</returns>
    public KeyOverride? Remove(string name) => KeyPattern.Of(name) is { } pattern ? TableOf(pattern).Remove(pattern.Text) : null;

    private OverrideTable TableOf(KeyPattern pattern) => pattern.Kind switch
    {
        KeyPatternKind.Whole => _whole,
        KeyPatternKind.Start => _starts,
        _ => _ends,
    };

    /// <summary>A change that is under way.</summary>
    public readonly struct Change(RuleOverrides overrides) : IDisposable
    {
        public void Dispose()
        {
            overrides._isChanging = false;
            Monitor.Exit(overrides);
        }
    }
}
