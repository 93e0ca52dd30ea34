using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>
/// Merges the counts that several nodes report. Reports are cumulative, so lost, repeated and late reports do no harm in the end, and
/// nothing is counted twice. It has no clock, and is for one caller at a time.
/// </summary>
/// <remarks>
/// A node that has not reported for <see cref="EndTicks"/> counts as ended until it reports again. The latest <see cref="MaxEnded"/> ended
/// counts are kept separately, and older ones are folded into one. Reports for a folded count are refused: the node must start a new count,
/// which contains what it has counted since its last accepted report.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UsageLedger
{
    /// <summary>How long a node may be silent before it counts as ended, in ticks: 5 minutes.</summary>
    public const long EndTicks = 5 * TimeSpan.TicksPerMinute;

    /// <summary>The number of ended counts that are kept separately.</summary>
    public const int MaxEnded = 32;

    /// <summary>
    /// The number of removed rules that are kept separately. It is larger than the number that nodes report, so that a folded rule is never
    /// reported again.
    /// </summary>
    public const int MaxRemovedRules = 2 * UsageReport.MaxRemovedRules;

    public static readonly UsageSource Earlier = new(UsageReport.EarlierNodes, 0);

    private readonly long _since;
    private readonly Dictionary<UsageSource, long> _heardAt = [];
    private readonly Dictionary<string, (RuleUsage Usage, long ChangedAs)> _rules = new(StringComparer.Ordinal);
    private long _foldedThrough;
    private long _changes;

    /// <summary>Creates an empty ledger.</summary>
    /// <param name="now">The current time in ticks.</param>
    public UsageLedger(long now) => _since = now;

    /// <summary>Restores the ledger that <see cref="Save"/> returned.</summary>
    public UsageLedger(SavedUsage saved)
    {
        ArgumentNullException.ThrowIfNull(saved);
        (_since, _foldedThrough) = (saved.Since, saved.FoldedThrough);
        foreach (var (source, heardAt) in saved.Sources)
        {
            _heardAt[source] = heardAt;
        }

        foreach (var (rule, source, counts) in saved.Rows)
        {
            Merge(rule, source, counts);
        }
    }

    /// <summary>Adds a node's report for some rules: the totals since its count started.</summary>
    /// <param name="source">The node and its count.</param>
    /// <param name="rows">The rules, in any order. Other rules do not change.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>
    /// Null when the report was accepted. Otherwise the count was folded, and the node must start a new one later than this instant.
    /// </returns>
    public long? Report(UsageSource source, IEnumerable<(string Rule, UsageCounts Counts)> rows, long now)
    {
        ArgumentNullException.ThrowIfNull(rows);
        if (source.Incarnation <= _foldedThrough && !_heardAt.ContainsKey(source))
        {
            return _foldedThrough;
        }

        _heardAt[source] = Math.Max(now, _heardAt.GetValueOrDefault(source));
        foreach (var (rule, counts) in rows)
        {
            Merge(rule, source, counts);
        }

        return null;
    }

    /// <summary>Folds the counts that no longer need to be separate.</summary>
    /// <param name="isRule">Whether a rule exists now.</param>
    /// <param name="now">The current time in ticks.</param>
    public void Tidy(Func<string, bool> isRule, long now)
    {
        ArgumentNullException.ThrowIfNull(isRule);
        var ended = _heardAt.Where(heard => HasEnded(heard.Value, now)).OrderByDescending(heard => heard.Value).Skip(MaxEnded);
        foreach (var source in ended.Select(heard => heard.Key).ToArray())
        {
            Fold(source);
        }

        var removed = _rules.Where(rule => !isRule(rule.Key) && !string.Equals(rule.Key, UsageReport.RemovedRules, StringComparison.Ordinal));
        foreach (var (rule, (usage, _)) in removed.OrderByDescending(r => r.Value.ChangedAs).Skip(MaxRemovedRules).ToArray())
        {
            _rules.Remove(rule);
            var together = _heardAt.Keys.Append(Earlier).Aggregate(default(UsageCounts), (sum, source) => sum + usage[source.ToString()]);
            var before = _rules.GetValueOrDefault(UsageReport.RemovedRules).Usage?[Earlier.ToString()] ?? default;
            Merge(UsageReport.RemovedRules, Earlier, before + together);
        }
    }

    /// <summary>Returns all counts, by rule and node.</summary>
    public UsageReport Read(long now)
    {
        var nodes = _heardAt.GroupBy(heard => heard.Key.Node, StringComparer.Ordinal)
            .Select(heard => new UsageNode(heard.Key, heard.All(h => HasEnded(h.Value, now))))
            .OrderBy(node => node.Name, StringComparer.Ordinal);
        var rows = Rows().GroupBy(row => (row.Rule, row.Source.Node))
            .Select(rows => new UsageRow(rows.Key.Rule, rows.Key.Node, rows.Aggregate(default(UsageCounts), (sum, row) => sum + row.Counts)))
            .OrderBy(row => row.Rule, StringComparer.Ordinal)
            .ThenBy(row => row.Node, StringComparer.Ordinal);
        return new(Time.Ticks.ToInstant(_since), [.. nodes], [.. rows]);
    }

    /// <summary>Returns all counts, for storage.</summary>
    public SavedUsage Save() => new(_since, _foldedThrough, [.. _heardAt.Select(heard => (heard.Key, heard.Value))], [.. Rows()]);

    private static bool HasEnded(long heardAt, long now) => now - heardAt > EndTicks;

    private IEnumerable<(string Rule, UsageSource Source, UsageCounts Counts)> Rows() =>
        from rule in _rules
        from source in _heardAt.Keys.Append(Earlier)
        let counts = rule.Value.Usage[source.ToString()]
        where !counts.IsZero
        select (rule.Key, source, counts);

    private void Merge(string rule, UsageSource source, in UsageCounts counts)
    {
        var (usage, changedAs) = _rules.GetValueOrDefault(rule);
        var merged = (usage ?? RuleUsage.Zero).Merge(RuleUsage.Of(source.ToString(), counts));
        _rules[rule] = (merged, merged == usage ? changedAs : ++_changes);
    }

    private void Fold(UsageSource source)
    {
        _heardAt.Remove(source);
        _foldedThrough = Math.Max(_foldedThrough, source.Incarnation);
        foreach (var (rule, (usage, changedAs)) in _rules.ToArray())
        {
            _rules[rule] = (usage.Fold(Earlier.ToString(), source.ToString()), changedAs);
        }
    }
}
