using System.Collections.Concurrent;

namespace Throttle.Core.Rules;

/// <summary>The overrides of one rule that compare the same part of a key. Reading is safe at any time. Changes are made one at a time.</summary>
internal sealed class OverrideTable
{
    private readonly KeyPatternKind _kind;
    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Entry>.AlternateLookup<ReadOnlySpan<char>> _byPart;

    // How many texts have each length. A key is looked up once for each length that occurs, and not once for each pattern.
    private readonly SortedDictionary<int, int> _counts = new(Comparer<int>.Create((a, b) => b.CompareTo(a)));
    private volatile int[] _lengths = [];

    public OverrideTable(KeyPatternKind kind) => (_kind, _byPart) = (kind, _entries.GetAlternateLookup<ReadOnlySpan<char>>());

    public IEnumerable<KeyOverride> All() => _entries.Values.Select(entry => entry.Value);

    /// <summary>Returns the rule with the limit of the override that has the longest text, and the length of the text; -1 if there is none.</summary>
    public (int Length, Rule? Rule) Find(Rule rule, string key, long now)
    {
        if (_kind == KeyPatternKind.Whole)
        {
            return _entries.TryGetValue(key, out var own) && own.RuleFor(rule, now) is { } whole ? (key.Length, whole) : (-1, null);
        }

        foreach (var length in _lengths)
        {
            if (length <= key.Length
                && _byPart.TryGetValue(_kind == KeyPatternKind.Start ? key.AsSpan(0, length) : key.AsSpan(key.Length - length), out var entry)
                && entry.RuleFor(rule, now) is { } found)
            {
                return (length, found);
            }
        }

        return (-1, null);
    }

    public KeyOverride? Get(string text) => _entries.GetValueOrDefault(text)?.Value;

    /// <returns>The override before, or null.</returns>
    public KeyOverride? Set(string text, KeyOverride value)
    {
        var before = Get(text);
        _entries[text] = new(value);
        if (before is null)
        {
            Count(text.Length, 1);
        }

        return before;
    }

    /// <returns>The override before, or null.</returns>
    public KeyOverride? Remove(string text)
    {
        if (!_entries.TryRemove(text, out var before))
        {
            return null;
        }

        Count(text.Length, -1);
        return before.Value;
    }

    private void Count(int length, int change)
    {
        var count = _counts.GetValueOrDefault(length) + change;
        if (count == 0)
        {
            _counts.Remove(length);
        }
        else
        {
            _counts[length] = count;
        }

        // The list changes only with the first and the last text of a length.
        if (count == Math.Max(0, change))
        {
            _lengths = [.. _counts.Keys];
        }
    }

    /// <summary>An override, with the rule that it has changed last.</summary>
    private sealed class Entry(KeyOverride value)
    {
        private volatile Changed? _changed;

        public KeyOverride Value => value;

        /// <summary>Returns the rule with the limit of the override; null if it has ended, or if the rule cannot have this limit.</summary>
        public Rule? RuleFor(Rule rule, long now)
        {
            if (!value.IsInForce(now))
            {
                return null;
            }

            var changed = _changed;
            if (!ReferenceEquals(changed?.From, rule))
            {
                _changed = changed = new(rule, value.ObstacleIn(rule) is null ? Change(rule) : null);
            }

            return changed.Rule;
        }

        private Rule Change(Rule rule)
        {
            // The bucket goes on when the override ends, so it must be stored if either limit needs that.
            var changed = rule with { Limit = Billing.Inherit(value.Limit, rule), Plans = null, Override = value.Rule == rule.Id ? value : value with { Rule = rule.Id } };
            return changed with { Durability = rule.IsPersisted() || changed.IsPersisted() ? Durability.Persisted : Durability.Memory };
        }
    }

    private sealed record Changed(Rule From, Rule? Rule);
}
