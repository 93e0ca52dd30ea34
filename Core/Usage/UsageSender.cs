using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>
/// Determines which counts a node still has to report. Reports are cumulative: the next report makes up for a lost one, and a repeated one
/// does no harm. For one caller at a time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UsageSender(UsageMeter meter, string node, long now)
{
    private readonly Dictionary<string, UsageCounts> _sent = new(StringComparer.Ordinal);
    private readonly HashSet<string> _heard = new(StringComparer.Ordinal);
    private Dictionary<string, UsageCounts> _before = new(StringComparer.Ordinal);
    private long _folds;

    /// <summary>The node and its current count.</summary>
    public UsageSource Source { get; private set; } = new(node, now);

    /// <summary>Returns the rules that have changed since the last accepted report, with their totals since the count started.</summary>
    /// <param name="most">The maximum number of rules.</param>
    /// <param name="at">The current time in ticks.</param>
    public IReadOnlyList<(string Rule, UsageCounts Counts)> Next(int most, long at)
    {
        if (meter.Folds != _folds)
        {
            // If a rule that was counted with others comes back, it starts at zero.
            _folds = meter.Folds;
            BeginAfter(at - 1, at);
        }

        var rows = new List<(string Rule, UsageCounts Counts)>();
        foreach (var (rule, counts) in meter.Read())
        {
            // The receiver has folded these rules, too, each with the totals that were last reported.
            if (rows.Count == most)
            {
                break;
            }

            if (!string.Equals(rule, UsageReport.RemovedRules, StringComparison.Ordinal)
                && (!_heard.Contains(rule) || _sent.GetValueOrDefault(rule) != counts)
                && counts != _before.GetValueOrDefault(rule))
            {
                rows.Add((rule, counts - _before.GetValueOrDefault(rule)));
                _sent[rule] = counts;
                _heard.Remove(rule);
            }
        }

        return rows;
    }

    /// <summary>Confirms that a report was accepted.</summary>
    public void Heard(IEnumerable<(string Rule, UsageCounts Counts)> rows) => _heard.UnionWith(rows.Select(row => row.Rule));

    /// <summary>Sends everything again, because the receiver has lost some reports.</summary>
    public void SendAll() => _heard.Clear();

    /// <summary>
    /// Starts a new count with what was not sent yet. What was sent may have been accepted, and must not be counted twice.
    /// </summary>
    public void BeginAfter(long incarnation, long at)
    {
        Source = Source with { Incarnation = Math.Max(incarnation + 1, Math.Max(at, Source.Incarnation + 1)) };
        _heard.Clear();
        _before = new(StringComparer.Ordinal);
        foreach (var (rule, counts) in meter.Read())
        {
            // A total that is smaller than the one sent has started at zero again.
            if (_sent.TryGetValue(rule, out var sent) && (sent - counts).IsZero)
            {
                _before[rule] = sent;
            }
        }

        _sent.Clear();
        foreach (var (rule, counts) in _before)
        {
            _sent[rule] = counts;
        }
    }
}
