using System.Collections.Concurrent;

namespace Throttle.Core.Rules;

/// <summary>The overrides of one rule that compare the same part of a key. Reading is safe at any time. Changes are made one at a time.</summary>
internal sealed class OverrideTable
{
    private readonly KeyPatternKind _kind;
    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Entry>.AlternateLookup<ReadOnlySpan<char>> _byPart;

    // The overrides that were removed or replaced, the oldest first; null until there is one.
    private volatile ConcurrentDictionary<string, DatedOverride[]>? _past;

    // How many texts have each length. A key is looked up once for each length that occurs, and not once for each pattern.
    private readonly SortedDictionary<int, int> _counts = new(Comparer<int>.Create((a, b) => b.CompareTo(a)));
    private volatile int[] _lengths = [];

    public OverrideTable(KeyPatternKind kind) => (_kind, _byPart) = (kind, _entries.GetAlternateLookup<ReadOnlySpan<char>>());

    public IEnumerable<KeyOverride> All() => _entries.Values.Select(entry => entry.Value);

    /// <summary>Returns the rule with the limit of the override that has the longest text, and the length of the text; -1 if there is none.</summary>
    public (int Length, Rule? Rule) Find(Rule rule, string key, long now, bool isForBucket)
    {
        if (_kind == KeyPatternKind.Whole)
        {
            var whole = _entries.TryGetValue(key, out var own) ? own.RuleFor(rule, now, isForBucket) : null;
            return (whole is null ? -1 : key.Length, whole);
        }

        foreach (var length in _lengths)
        {
            if (length <= key.Length
                && _byPart.TryGetValue(PartOf(key, length), out var entry)
                && entry.RuleFor(rule, now, isForBucket) is { } found)
            {
                return (length, found);
            }
        }

        return (-1, null);
    }

    /// <summary>Returns a rule with the limit of an override, whether that is in force or not; null if the rule cannot have it.</summary>
    public static Rule? Apply(KeyOverride value, Rule rule) => new Entry(value, 0).OwnRuleFor(rule, long.MinValue, isForBucket: false);

    /// <summary>Visits the present and earlier overrides that match a key, and returns the latest of their changes; 0 for none.</summary>
    /// <param name="key">The key.</param>
    /// <param name="now">The current instant in ticks.</param>
    /// <param name="found">Receives each override with its precedence; null to allocate nothing.</param>
    public long Trace(string key, long now, List<(int Rank, DatedOverride Override)>? found)
    {
        if (_kind == KeyPatternKind.Whole)
        {
            return Trace(key, int.MaxValue, now, found);
        }

        var last = 0L;
        foreach (var length in _lengths)
        {
            if (length <= key.Length)
            {
                last = Math.Max(last, Trace(PartOf(key, length), length, now, found));
            }
        }

        return last;
    }

    public DatedOverride? Get(string text) => _entries.GetValueOrDefault(text)?.Dated;

    public IEnumerable<DatedOverride> AllPast() => _past?.Values.SelectMany(past => past) ?? [];

    public DatedOverride[] GetPast(string text) => _past?.GetValueOrDefault(text) ?? [];

    public void SetPast(string text, DatedOverride[] past)
    {
        var change = Math.Sign(past.Length) - Math.Sign(GetPast(text).Length);
        if (past.Length > 0)
        {
            _past ??= new(StringComparer.Ordinal);
            _past[text] = past;
        }
        else
        {
            _past?.TryRemove(text, out _);
        }

        Count(text.Length, change);
    }

    /// <returns>The override before, or null.</returns>
    public KeyOverride? Set(string text, KeyOverride value, long setAt)
    {
        var before = Get(text)?.Value;
        _entries[text] = Entry.WithLayers(value, setAt);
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

    private ReadOnlySpan<char> PartOf(string key, int length) =>
        _kind == KeyPatternKind.Start ? key.AsSpan(0, length) : key.AsSpan(key.Length - length);

    private long Trace(ReadOnlySpan<char> text, int rank, long now, List<(int Rank, DatedOverride Override)>? found)
    {
        var last = 0L;
        _byPart.TryGetValue(text, out var top);
        for (var entry = top; entry is not null; entry = entry.Beneath)
        {
            if (entry.Dated.LeavesTrace)
            {
                last = Math.Max(last, entry.Dated.LastChange(now));
                found?.Add((rank, entry.Dated));
            }
        }

        if (_past is { } all && all.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var past))
        {
            foreach (var earlier in past)
            {
                last = Math.Max(last, earlier.LastChange(now));
                found?.Add((rank, earlier));
            }
        }

        return last;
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
    private sealed class Entry(KeyOverride value, long setAt, Entry? beneath = null)
    {
        private volatile Changed? _changed;

        public KeyOverride Value => value;

        public DatedOverride Dated => new(value, setAt);

        /// <summary>The stored plan beneath another override. It has the same date; its earlier time is in the history.</summary>
        public Entry? Beneath => beneath;

        public static Entry WithLayers(KeyOverride top, long at) => new(top, at, top.Beneath() is { } next ? WithLayers(next, at) : null);

        /// <summary>Returns the rule of the first layer that applies; null if none does.</summary>
        public Rule? RuleFor(Rule rule, long now, bool isForBucket) =>
            OwnRuleFor(rule, now, isForBucket) ?? beneath?.RuleFor(rule, now, isForBucket);

        /// <summary>Returns the rule with the limit of the override; null if it has ended, or if the rule cannot have this limit.</summary>
        public Rule? OwnRuleFor(Rule rule, long now, bool isForBucket)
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

            return isForBucket && changed.Rule is { Limit.HasBuckets: false } ? null : changed.Rule;
        }

        private Rule Change(Rule rule)
        {
            var limit = value.LimitIn(rule);
            var applied = value.Plan is null ? value : value with { Limit = limit };
            applied = applied.Rule == rule.Id ? applied : applied with { Rule = rule.Id };

            // The bucket goes on when the override ends, so it must be stored if either limit needs that.
            var changed = rule with { Limit = limit, Plans = null, Override = applied };
            return changed with { Durability = rule.IsPersisted() || changed.IsPersisted() ? Durability.Persisted : Durability.Memory };
        }
    }

    private sealed record Changed(Rule From, Rule? Rule);
}
