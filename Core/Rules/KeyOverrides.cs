using System.Collections.Concurrent;
using Throttle.Core.Budgets;

namespace Throttle.Core.Rules;

/// <summary>
/// The overrides that are in force in this process. Finding the one for a key costs the same for 10 overrides and for 100,000. Safe from any
/// number of threads.
/// </summary>
/// <remarks>The most specific override counts: that of the key, then the longest pattern. An override that has ended no longer counts.
/// The overrides of a renamed rule are kept, and named here, by its <see cref="Rule.Buckets"/>.</remarks>
public sealed class KeyOverrides
{
    /// <summary>The most overrides of all rules together.</summary>
    public const int MaxCount = 100_000;

    private static readonly int Fitting = MemoryBudget.FitTable(MaxCount, bytesEach: 900);

    private readonly Lock _changing = new();
    private readonly ConcurrentDictionary<string, RuleOverrides> _rules = new(StringComparer.Ordinal);
    private volatile int _count;
    private volatile int _pastCount;

    /// <summary>
    /// Raised after each change, in order and under a lock, with the name of the override and the override, which is null if it was removed.
    /// A handler must be quick, and must not throw.
    /// </summary>
    public event Action<string, string, KeyOverride?>? Changed;

    /// <summary>Raised under the same lock when a store must drop every trace of removed overrides. An exception reaches the caller.</summary>
    internal event Action? Erased;

    /// <summary>The number of overrides, including those that have ended and were not removed yet.</summary>
    public int Count => _count;

    /// <summary>Whether there are neither present nor earlier overrides.</summary>
    internal bool IsEmpty => _count == 0 && _pastCount == 0;

    /// <summary>Dates the changes for the buckets of this process; null if it has none, or if a cluster dates them.</summary>
    internal ChangeClock? Clock { get; set; }

    /// <summary>Returns a rule with the limit of the override for a key; null if there is none.</summary>
    /// <param name="rule">The rule. The result is the same object for each call with the same one.</param>
    /// <param name="key">The key of the bucket.</param>
    /// <param name="now">The current instant in ticks.</param>
    public Rule? Find(Rule rule, string key, long now)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return Find(rule, key, now, isForBucket: false);
    }

    /// <summary>Returns the override with this name; null if there is none, or if it has ended.</summary>
    public KeyOverride? Get(string rule, string key, long now) =>
        LatestOf(rule, key, now) is { } value && value.IsInForce(now) ? value : null;

    /// <summary>Lists overrides by rule and key.</summary>
    /// <param name="rule">Only those of this rule; null for all.</param>
    /// <param name="after">Only those after this one; null to begin with the first.</param>
    /// <param name="limit">The most overrides to return.</param>
    /// <param name="now">The current instant in ticks. Those that have ended are left out.</param>
    public IReadOnlyList<KeyOverride> List(string? rule, (string Rule, string Key)? after, int limit, long now) =>
    [
        .. InForce(now)
            .Where(value => (rule is null || value.Rule == rule) && (after is not { } last || Compare((value.Rule, value.Key), last) > 0))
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
            return Change(value.Rule, value.Key, value);
        }
    }

    /// <summary>Removes an override.</summary>
    /// <returns>The override; null if there was none.</returns>
    public KeyOverride? Remove(string rule, string key)
    {
        lock (_changing)
        {
            return Change(rule, key, null);
        }
    }

    /// <summary>Makes sure that there is room for an override. If there are too many, those that have ended are removed.</summary>
    /// <exception cref="InvalidRulesException">All of them are in force.</exception>
    public void MakeRoomFor(KeyOverride value, long now)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (_count < Fitting || Get(value.Rule, value.Key, now) is not null)
        {
            return;
        }

        foreach (var ended in All().Where(one => !one.At(now).IsInForce(now)).ToArray())
        {
            Remove(ended.Rule, ended.Key);
        }

        if (_count >= Fitting)
        {
            var reason = Fitting < MaxCount ? "fit into the memory" : "are allowed";
            var message = $"There are {_count} overrides, and no more {reason}; remove some, or use a pattern.";
            throw new InvalidRulesException([new("", message)]);
        }
    }

    /// <summary>Returns the overrides that have not ended, in no order. A stored plan stands in for an ended override above it.</summary>
    internal IEnumerable<KeyOverride> InForce(long now) => All().Select(value => value.At(now)).Where(value => value.IsInForce(now));

    /// <summary>The same as <see cref="Set"/>, but the override keeps the stored plans that can outlast it.</summary>
    internal KeyOverride? SetOnTop(KeyOverride value, long now)
    {
        lock (_changing)
        {
            var before = LatestOf(value.Rule, value.Key, now);
            Change(value.Rule, value.Key, value.Over(before, now));
            return before;
        }
    }

    /// <summary>The same as <see cref="Remove"/>, but the stored plans beneath the override stay.</summary>
    internal KeyOverride? RemoveTop(string rule, string key, long now)
    {
        lock (_changing)
        {
            var before = LatestOf(rule, key, now);
            Change(rule, key, before?.Beneath());
            return before;
        }
    }

    /// <summary>Finds the override of a key. For a bucket, it passes over <c>block</c> and <c>unlimited</c>.</summary>
    internal Rule? Find(Rule rule, string key, long now, bool isForBucket) =>
        _count > 0 && _rules.TryGetValue(rule.BucketsId, out var overrides) ? overrides.Find(rule, key, now, isForBucket) : null;

    /// <summary>Returns the latest instant at which an override of a key has begun or ended; 0 if none is known.</summary>
    /// <remarks>
    /// Read it before choosing the key's limit. Otherwise a bucket could note a change as followed, and keep the limit from before it.
    /// </remarks>
    internal long LastChange(string bucketsId, string key, long now) =>
        !IsEmpty && _rules.TryGetValue(bucketsId, out var overrides) ? overrides.LastChange(key, now) : 0;

    /// <summary>Returns the present and earlier overrides of a key, without blocks, the most specific first.</summary>
    internal DatedOverride[] HistoryOf(string bucketsId, string key)
    {
        if (!_rules.TryGetValue(bucketsId, out var overrides))
        {
            return [];
        }

        // No change may be seen half done.
        var found = new List<(int Rank, DatedOverride Override)>();
        lock (overrides)
        {
            overrides.Trace(key, 0, found);
        }

        return [.. found.OrderByDescending(one => one.Rank).Select(one => one.Override)];
    }

    /// <summary>Returns the overrides that were removed or replaced, in no order.</summary>
    internal IEnumerable<DatedOverride> AllPast() => _rules.Values.SelectMany(overrides => overrides.AllPast());

    /// <summary>Replaces the override of a key or pattern, and its earlier ones.</summary>
    /// <returns>The override before, or null.</returns>
    internal KeyOverride? Put(string rule, string key, DatedOverride? present, DatedOverride[] past)
    {
        lock (_changing)
        {
            var overrides = _rules.GetOrAdd(rule, static _ => new());
            var before = overrides.Get(key);
            using (overrides.BeginChange())
            {
                _pastCount += past.Length - overrides.GetPast(key).Length;
                overrides.SetPast(key, past);
                if (present == before)
                {
                    return before?.Value;
                }

                if (present is { } next)
                {
                    _count += before is null ? 1 : 0;
                    overrides.Set(next.Value, next.SetAt);
                }
                else
                {
                    overrides.Remove(key);
                    _count--;
                }
            }

            Changed?.Invoke(rule, key, present?.Value);
            return before?.Value;
        }
    }

    /// <summary>Forgets earlier overrides.</summary>
    internal void ForgetPast(Func<DatedOverride, bool> isForgotten)
    {
        lock (_changing)
        {
            foreach (var value in AllPast().Where(isForgotten).Select(one => one.Value).ToArray())
            {
                var overrides = _rules[value.Rule];
                var kept = Array.FindAll(overrides.GetPast(value.Key), one => !isForgotten(one));
                Put(value.Rule, value.Key, overrides.Get(value.Key), kept);
            }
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

    private KeyOverride? LatestOf(string rule, string key, long now) => _rules.GetValueOrDefault(rule)?.Get(key)?.Value.At(now);

    private KeyOverride? Change(string rule, string key, KeyOverride? value)
    {
        var overrides = _rules.GetValueOrDefault(rule);
        var before = overrides?.Get(key);
        if (before is null && value is null)
        {
            return null;
        }

        if (_pastCount >= Fitting)
        {
            var median = AllPast().Select(one => one.RemovedAt).Order().ElementAt(Fitting / 2);
            ForgetPast(one => one.RemovedAt <= median);
        }

        var at = Clock?.Next() ?? ChangeClock.Unknown;
        var past = overrides?.GetPast(key) ?? [];
        if (Clock is not null && before is { } ended)
        {
            past = [.. past.Concat(ended.TracesAfter(at)).TakeLast(PastLimits.MostKept)];
        }

        return Put(rule, key, value is null ? null : new(value, at), past);
    }

    private static int Compare((string Rule, string Key) a, (string Rule, string Key) b) =>
        string.CompareOrdinal(a.Rule, b.Rule) is not 0 and var byRule ? byRule : string.CompareOrdinal(a.Key, b.Key);
}
