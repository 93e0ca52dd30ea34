using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Usage;

/// <summary>
/// Remembers the recent decisions of this process: their number by rule and second, the keys with the most of them, and how long they took. Its
/// memory does not grow with the number of keys. Safe from any thread.
/// </summary>
/// <remarks>
/// The numbers come from the counters of <see cref="UsageMeter"/>, which are read once a second while there are decisions. Keys and latencies come
/// from a sample, which has every decision as long as there are at most 2,000 in a second with the same rule and outcome.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class DecisionMonitor : IDisposable
{
    /// <summary>Stands for all rules together that were asked when <see cref="MaxRules"/> others had been. No rule can have this id.</summary>
    public const string OtherRules = "(others)";

    /// <summary>The number of rules that are told apart. A rule makes room when it has not been asked for a day.</summary>
    public const int MaxRules = 1_000;

    // The shortest useful list of keys, even if there are very many rules.
    private const int LeastKeys = 10;
    private const long KeyPeriodSeconds = 300;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, RuleActivity> _rules = new(StringComparer.Ordinal);
    private readonly RuleActivity _requests = new();
    private readonly UsageMeter _meter;
    private readonly MonotonicClock _clock;
    private readonly int _maxKeys;
    private readonly long _startedAt;
    private readonly ITimer _timer;
    private volatile bool _isAwake;
    private long _second;
    private int _tables = 1;

    /// <param name="meter">The counters.</param>
    /// <param name="clock">The clock of the decisions.</param>
    /// <param name="maxKeys">The most keys to remember.</param>
    internal DecisionMonitor(UsageMeter meter, MonotonicClock clock, int maxKeys)
    {
        (_meter, _clock, _maxKeys, _startedAt) = (meter, clock, maxKeys, clock.Now);
        _latencies = new(clock, clock.Time);
        _timer = clock.Time.CreateTimer(static monitor => ((DecisionMonitor)monitor!).EndSecond(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The current time of the decisions, in ticks.</summary>
    public long Now => _clock.Now;

    /// <summary>Returns the number of decisions over time, and how long they took.</summary>
    public SeriesReport Read(SeriesQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        lock (_gate)
        {
            CountNew();
            var rules = _rules.Where(rule => query.Rule is null || string.Equals(rule.Key, query.Rule, StringComparison.Ordinal))
                .OrderBy(rule => rule.Key, StringComparer.Ordinal)
                .Select(rule => rule.Value.Read(rule.Key, query));
            return new([.. rules.OfType<RuleSeries>()], _latencies.Read(query, isSuccess: true), _latencies.Read(query, isSuccess: false))
            {
                Requests = query.Rule is null ? _requests.Read("", query) ?? RuleSeries.OfRequests(new long[query.Count], new long[query.Count]) : null,
            };
        }
    }

    /// <summary>Returns the keys with the most decisions in the last 5 to 10 minutes.</summary>
    /// <param name="rule">Only this rule; null for all.</param>
    /// <param name="outcome">The decisions to count.</param>
    /// <param name="most">The most keys of each rule, 1 or more.</param>
    public TopReport ReadTop(string? rule, UsageOutcome outcome, int most)
    {
        lock (_gate)
        {
            var period = PeriodOf(SecondOf(_clock.Now));
            var found = new List<TopKeys>();
            foreach (var (id, activity) in _rules)
            {
                if (rule is null || string.Equals(id, rule, StringComparison.Ordinal))
                {
                    activity.Turn(period);
                    found.Add(activity.ReadTop(id, outcome, most));
                }
            }

            return new(Ticks.ToInstant(Math.Max(_startedAt, (period - 1) * KeyPeriodSeconds * Ticks.PerSecond)), found);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    /// <summary>Makes sure that decisions which were just counted are seen when the second ends.</summary>
    internal void Wake()
    {
        if (!_isAwake)
        {
            lock (_gate)
            {
                if (!_isAwake)
                {
                    Schedule(_clock.Now);
                }
            }
        }
    }

    /// <summary>Looks at a decision.</summary>
    /// <param name="decision">The decision. Its time is not set.</param>
    /// <param name="weight">How many decisions this one stands for; 0 if it is not in the sample.</param>
    internal void Note(SeenDecision decision, int weight)
    {
        Wake();
        lock (_gate)
        {
            // The time is read under the lock, so that the decisions are in order.
            decision = decision with { At = _clock.Now, Rule = UsageReport.RuleOf(decision.Rule) };
            NoteWatched(decision);
            if (weight == 0)
            {
                return;
            }

            _isTimingDue = true;
            if (decision.Outcome != UsageOutcome.Allowed)
            {
                _refusals.Add(decision);
            }

            if (ActivityOf(decision.Rule) is { } activity)
            {
                activity.Turn(PeriodOf(_second));
                activity.Add(decision.Key, decision.Outcome, weight, Math.Max(LeastKeys, _maxKeys / _tables));
            }
        }
    }

    private static long SecondOf(long now) => now / Ticks.PerSecond;

    private static long PeriodOf(long second) => second / KeyPeriodSeconds;

    /// <summary>Sets the timer to the end of this second.</summary>
    private void Schedule(long now)
    {
        (_second, _isAwake) = (SecondOf(now), true);
        _timer.Change(Ticks.ToTimeSpan(Ticks.PerSecond - (now % Ticks.PerSecond)), Timeout.InfiniteTimeSpan);
    }

    private void EndSecond()
    {
        lock (_gate)
        {
            CountNew();
            var now = _clock.Now;
            if (SecondOf(now) == _second)
            {
                // The timer was a little early.
                Schedule(now);
                return;
            }

            EndWatches();
            var hadDecisions = AdaptSamples();
            (_second, _isAwake) = (SecondOf(now), false);
            Interlocked.MemoryBarrier();

            // From here on, the next decision wakes the monitor again, unless it was counted just before.
            if (CountNew() || hadDecisions)
            {
                Schedule(now);
            }
        }
    }

    /// <summary>Adds the decisions since the last call to the present second.</summary>
    /// <returns>Whether there were any.</returns>
    private bool CountNew()
    {
        var (requests, total) = (_meter.Requests.Cell, _meter.Requests.Cell.Read());
        var hasAny = total != requests.Seen;
        _requests.Add(_second, total - requests.Seen);
        requests.Seen = total;
        foreach (var cell in _meter.Cells)
        {
            var counts = cell.Read();
            if (counts != cell.Seen)
            {
                (ActivityOf(cell.Rule) ?? Others()).Add(_second, counts - cell.Seen);
                cell.Seen = counts;
                hasAny = true;
            }
        }

        return hasAny;
    }

    /// <summary>Chooses the samples of the next second, and forgets rules that were not asked for a day.</summary>
    /// <returns>Whether there were decisions in this second.</returns>
    private bool AdaptSamples()
    {
        _tables = 1;
        var hadDecisions = false;
        foreach (var (rule, activity) in _rules)
        {
            activity.Turn(PeriodOf(_second));
            _tables += activity.Tables;
            hadDecisions |= !activity[_second].IsZero;
            if (activity.HasEnded(_second))
            {
                _rules.Remove(rule);
            }
        }

        foreach (var cell in _meter.Cells)
        {
            cell.Adapt(_rules.TryGetValue(UsageReport.RuleOf(cell.Rule), out var activity) ? activity[_second] : default);
        }

        return hadDecisions;
    }

    /// <summary>Returns the activity of a rule; null if there is no room for it.</summary>
    private RuleActivity? ActivityOf(string counter)
    {
        var rule = UsageReport.RuleOf(counter);
        if (!_rules.TryGetValue(rule, out var activity) && _rules.Count < MaxRules)
        {
            _rules.Add(rule, activity = new());
        }

        return activity;
    }

    private RuleActivity Others()
    {
        if (!_rules.TryGetValue(OtherRules, out var others))
        {
            _rules.Add(OtherRules, others = new());
        }

        return others;
    }
}
