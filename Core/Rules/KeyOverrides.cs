using System.Collections.Concurrent;
using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>
/// The overrides that are in force in this process. Finding the one for a key costs the same for 10 overrides and for 100,000. Safe from any
/// number of threads.
/// </summary>
/// <remarks>The most specific override counts: that of the key, then the longest pattern. An override that has ended no longer counts.
/// The overrides of a renamed rule are kept, and named here, by its <see cref="Rule.Buckets"/>.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyOverrides
{
    /// <summary>The most overrides of all rules together.</summary>
    public const int MaxCount = 100_000;

    private readonly Lock _changing = new();
    private readonly ConcurrentDictionary<string, RuleOverrides> _rules = new(StringComparer.Ordinal);
    private volatile int _count;

    /// <summary>
    /// Raised after each change, in order and under a lock, with the name of the override and the override, which is null if it was removed.
    /// A handler must be quick, and must not throw.
    /// </summary>
    public event Action<string, string, KeyOverride?>? Changed;

    /// <summary>Raised under the same lock when a store must drop every trace of removed overrides. An exception reaches the caller.</summary>
    internal event Action? Erased;

    /// <summary>The number of overrides, including those that have ended and were not removed yet.</summary>
    public int Count => _count;

    /// <summary>Returns a rule with the limit of the override for a key; null if there is none.</summary>
    /// <param name="rule">The rule. The result is the same object for each call with the same one.</param>
    /// <param name="key">The key of the bucket.</param>
    /// <param name="now">The current instant in ticks.</param>
    public Rule? Find(Rule rule, string key, long now)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return _count > 0 && _rules.TryGetValue(rule.BucketsId, out var overrides) ? overrides.Find(rule, key, now) : null;
    }

    /// <summary>Returns the override with this name; null if there is none, or if it has ended.</summary>
    public KeyOverride? Get(string rule, string key, long now) =>
        _rules.TryGetValue(rule, out var overrides) && overrides.Get(key) is { } value && value.IsInForce(now) ? value : null;

    /// <summary>Lists overrides by rule and key.</summary>
    /// <param name="rule">Only those of this rule; null for all.</param>
    /// <param name="after">Only those after this one; null to begin with the first.</param>
    /// <param name="limit">The most overrides to return.</param>
    /// <param name="now">The current instant in ticks. Those that have ended are left out.</param>
    public IReadOnlyList<KeyOverride> List(string? rule, (string Rule, string Key)? after, int limit, long now) =>
    [
        .. All()
            .Where(value => (rule is null || value.Rule == rule) && value.IsInForce(now) && (after is not { } last || Compare((value.Rule, value.Key), last) > 0))
            .Order(Comparer<KeyOverride>.Create((a, b) => Compare((a.Rule, a.Key), (b.Rule, b.Key))))
            .Take(limit),
    ];

    /// <summary>Returns all overrides, in no order.</summary>
    public IEnumerable<KeyOverride> All() => _rules.Values.SelectMany(overrides => overrides.All());

    /// <summary>Adds an override, or replaces the one with the same name. It must have been checked; see <see cref="KeyOverride.CheckedFor"/>.</summary>
    /// <returns>The one before, or null.</returns>
    public KeyOverride? Set(KeyOverride value)
    {
        ArgumentNullException.ThrowIfNull(value);
        lock (_changing)
        {
            var before = _rules.GetOrAdd(value.Rule, static _ => new()).Set(value);
            _count += before is null ? 1 : 0;
            Changed?.Invoke(value.Rule, value.Key, value);
            return before;
        }
    }

    /// <summary>Removes an override.</summary>
    /// <returns>The override; null if there was none.</returns>
    public KeyOverride? Remove(string rule, string key)
    {
        lock (_changing)
        {
            var before = _rules.GetValueOrDefault(rule)?.Remove(key);
            if (before is not null)
            {
                _count--;
                Changed?.Invoke(rule, key, null);
            }

            return before;
        }
    }

    /// <summary>Makes sure that there is room for an override. If there are too many, those that have ended are removed.</summary>
    /// <exception cref="InvalidRulesException">All of them are in force.</exception>
    public void MakeRoomFor(KeyOverride value, long now)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (_count < MaxCount || Get(value.Rule, value.Key, now) is not null)
        {
            return;
        }

        foreach (var ended in All().Where(one => !one.IsInForce(now)).ToArray())
        {
            Remove(ended.Rule, ended.Key);
        }

        if (_count >= MaxCount)
        {
            throw new InvalidRulesException([new("", $"There are {_count} overrides, and no more are allowed; remove some, or use a pattern.")]);
        }
    }

    /// <summary>Returns the overrides of one rule, in no order.</summary>
    internal IEnumerable<KeyOverride> Of(string bucketsId) => _rules.GetValueOrDefault(bucketsId)?.All() ?? [];

    /// <summary>Removes overrides, and raises <see cref="Erased"/>.</summary>
    internal void Erase(IEnumerable<KeyOverride> overrides)
    {
        lock (_changing)
        {
            foreach (var one in overrides)
            {
                Remove(one.Rule, one.Key);
            }

            Erased?.Invoke();
        }
    }

    private static int Compare((string Rule, string Key) a, (string Rule, string Key) b) =>
        string.CompareOrdinal(a.Rule, b.Rule) is not 0 and var byRule ? byRule : string.CompareOrdinal(a.Key, b.Key);
}
