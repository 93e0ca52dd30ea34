using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Throttle.Core.Rules;

namespace Throttle.Core.Usage;

/// <summary>
/// Counts decisions by rule in the memory of this process: two additions for each decision, without locks or calls. The counts of a removed
/// rule stay under its id. Beyond <see cref="UsageReport.MaxRemovedRules"/>, the rules that were removed first are counted together. Safe
/// from any thread.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UsageMeter
{
    private readonly ConcurrentDictionary<string, UsageCell> _cells = new(StringComparer.Ordinal);
    private readonly Lock _changing = new();
    private long _removals;
    private long _folds;
    private volatile Map _map = new(RuleSet.Empty, []);

    /// <summary>Creates a meter without counts.</summary>
    public UsageMeter() => Requests = new(this);

    /// <summary>How often the counts of removed rules were added together.</summary>
    public long Folds => Volatile.Read(ref _folds);

    /// <summary>Remembers recent decisions; null unless <see cref="StartMonitor"/> was called.</summary>
    public DecisionMonitor? Monitor { get; private set; }

    internal RequestCounter Requests { get; }

    /// <summary>The cells of all rules and spaces.</summary>
    internal IEnumerable<UsageCell> Cells => _cells.Select(cell => cell.Value);

    /// <summary>Begins to remember recent decisions. Call it at most once, before the first decision.</summary>
    /// <param name="clock">The clock of the decisions.</param>
    /// <param name="maxKeys">The most keys to remember, 1 or more.</param>
    public DecisionMonitor StartMonitor(Time.MonotonicClock clock, int maxKeys) => Monitor = new(this, clock, maxKeys);

    /// <summary>Adapts to the current rules. Processes that do not decide need this call.</summary>
    public void Follow(RuleSet set)
    {
        lock (_changing)
        {
            FollowLocked(set);
        }
    }

    /// <summary>Counts the answer of one rule.</summary>
    /// <param name="set">The rules.</param>
    /// <param name="index">The index of the rule in the set.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="permits">The permits granted, 0 or more.</param>
    /// <param name="isOnlyCounted">Whether an enforced rule is only a shadow rule for this key; see <see cref="UsageReport.ShadowOf"/>.</param>
    /// <returns>See <see cref="UsageCell.Count(UsageOutcome, long)"/>.</returns>
    public int Count(RuleSet set, int index, UsageOutcome outcome, long permits, bool isOnlyCounted = false)
    {
        var map = _map;
        var cell = ReferenceEquals(map.Set, set) && !isOnlyCounted ? map.Cells[index] : null;
        return (cell ?? FindCell(set, index, isOnlyCounted)).Count(outcome, permits);
    }

    /// <summary>Adds the outcomes of queued work.</summary>
    /// <param name="ruleId">The rule of the queue.</param>
    /// <param name="counts">
    /// Added items as allowed, refused ones as refused, expired and permanently failed ones as errors, and delivered ones as permits.
    /// </param>
    public void Count(string ruleId, in UsageCounts counts)
    {
        if (!counts.IsZero)
        {
            CellOf(ruleId, isKept: false).Add(counts, returned: 0);
            Requests.Add(counts);
            Monitor?.Wake();
        }
    }

    /// <summary>Counts returned permits of one rule.</summary>
    /// <param name="set">The rules.</param>
    /// <param name="index">The index of the rule in the set.</param>
    /// <param name="permits">The permits, 0 or more.</param>
    /// <param name="isOnlyCounted">See <see cref="Count(RuleSet, int, UsageOutcome, long, bool)"/>.</param>
    public void CountReturned(RuleSet set, int index, long permits, bool isOnlyCounted = false) =>
        FindCell(set, index, isOnlyCounted).CountReturned(permits);

    /// <summary>
    /// Returns a permanent cell for something that is not a rule. Its name must not be a possible id of a rule. The caller limits the
    /// number of such cells.
    /// </summary>
    public UsageCell CellOf(string name) => CellOf(name, isKept: true);

    /// <summary>Returns the counts of every rule that was ever asked, in no particular order.</summary>
    public IEnumerable<(string Rule, UsageCounts Counts)> Read()
    {
        foreach (var (rule, cell) in _cells)
        {
            if (cell.Read() is { IsZero: false } counts)
            {
                yield return (rule, counts);
            }
        }
    }

    /// <summary>Returns the number of returned permits for each rule that has any, in no particular order.</summary>
    public IEnumerable<(string Rule, long Permits)> ReadReturned()
    {
        foreach (var (rule, cell) in _cells)
        {
            if (cell.ReadReturned() is > 0 and var permits)
            {
                yield return (rule, permits);
            }
        }
    }

    private UsageCell CellOf(string name, bool isKept) => _cells.GetOrAdd(
        name, static (name, known) => new(name, known.IsMonitored) { IsKept = known.IsKept }, (IsMonitored: Monitor is not null, IsKept: isKept));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private UsageCell FindCell(RuleSet set, int index, bool isOnlyCounted)
    {
        var id = set.Rules[index].Id;
        if (isOnlyCounted)
        {
            return CellOf(UsageReport.ShadowOf(id), isKept: false);
        }

        var cell = CellOf(id, isKept: false);
        lock (_changing)
        {
            FollowLocked(set);
            if (ReferenceEquals(_map.Set, set))
            {
                _map.Cells[index] = cell;
            }
        }

        return cell;
    }

    private void FollowLocked(RuleSet set)
    {
        // Callers with older rules find the cell by its id.
        if (!ReferenceEquals(_map.Set, set) && set.Version >= _map.Set.Version)
        {
            _map = new(set, new UsageCell?[set.Rules.Length]);
            FollowRemovals(set);
        }
    }

    private void FollowRemovals(RuleSet set)
    {
        var removed = new List<UsageCell>();
        foreach (var (rule, cell) in _cells)
        {
            if (cell.IsKept || UsageReport.IsOf(rule, set) || string.Equals(rule, UsageReport.RemovedRules, StringComparison.Ordinal))
            {
                cell.RemovedAs = 0;
                continue;
            }

            cell.RemovedAs = cell.RemovedAs == 0 ? ++_removals : cell.RemovedAs;
            removed.Add(cell);
        }

        foreach (var cell in removed.OrderByDescending(c => c.RemovedAs).Skip(UsageReport.MaxRemovedRules))
        {
            _cells.TryRemove(cell.Rule, out _);
            Volatile.Write(ref _folds, _folds + 1);
            var together = CellOf(UsageReport.RemovedRules, isKept: false);
            together.Add(cell.Read(), cell.ReadReturned());

            // These decisions are not new ones.
            together.Seen = together.Read();
        }
    }

    private sealed record Map(RuleSet Set, UsageCell?[] Cells);
}
