using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Core.Engine;

/// <summary>
/// The metrics of a throttle, on the meter <c>Throttle</c>:
/// <c>throttle.decisions</c> by rule and outcome (<c>allowed</c>, <c>refused</c>, <c>shadow_refused</c>, <c>error</c>), and
/// <c>throttle.decisions.local</c>, those of them by <see cref="OnError.Local"/>;
/// <c>throttle.permits</c>, the permits granted, and <c>throttle.permits.returned</c>, by rule;
/// <c>throttle.requests</c> by outcome (<c>allowed</c>, <c>refused</c>), and <c>throttle.requests.unmatched</c>, the requests that matched no rule;
/// <c>throttle.work</c> by rule and outcome (<c>queued</c>, <c>refused</c>, <c>delivered</c>, <c>retried</c>, <c>expired</c>,
/// <c>failed</c>, <c>cancelled</c>, <c>dropped</c>). Nothing is counted by key.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ThrottleInstruments : IDisposable
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "Throttle";

    private static readonly InstrumentAdvice<double> Durations = new()
    {
        HistogramBucketBoundaries = [0.000_01, 0.000_025, 0.000_1, 0.000_25, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5],
    };

    private static readonly string[] WorkOutcomes = ["queued", "refused", "delivered", "retried", "expired", "failed", "cancelled", "dropped"];

    private readonly Counter<long> _work;
    private readonly Counter<long> _local;
    private readonly Histogram<double> _duration;

    // A replica has two engines, and each metric must exist once.
    private ImmutableArray<UnmatchedWatch> _unmatched = [];
    private IRules? _rules;

    /// <summary>Creates the metrics of one throttle.</summary>
    /// <param name="scope">The scope of the meter, which distinguishes several throttles in one process.</param>
    public ThrottleInstruments(object scope)
        : this(scope, isPublished: true)
    {
    }

    internal ThrottleInstruments(object scope, bool isPublished)
    {
        Meter = new Meter(new MeterOptions(MeterName) { Scope = scope });
        if (!isPublished)
        {
            // No listener hears of the instruments of a closed meter.
            Meter.Dispose();
        }

        Meter.CreateObservableCounter("throttle.decisions", MeasureDecisions, "{decision}", "Decisions by rule and outcome.");
        Meter.CreateObservableCounter("throttle.permits", MeasurePermits, "{permit}", "Permits granted by rule.");
        Meter.CreateObservableCounter("throttle.permits.returned", MeasureReturned, "{permit}", "Permits that callers gave back, by rule.");
        Usage.Requests.Metric = Meter.CreateObservableCounter("throttle.requests", MeasureRequests, "{request}", "Requests by outcome, however many rules each matched.");
        _duration = Meter.CreateHistogram("throttle.decision.duration", "s", "How long requests took that did not wait for permits, from a sample.", null, Durations);
        _local = Meter.CreateCounter<long>("throttle.decisions.local", "{decision}", "Decisions by on-error: local, by rule and outcome.");
        _work = Meter.CreateCounter<long>("throttle.work", "{item}", "Work handed over to queues, by rule and what became of it.");
    }

    /// <summary>The meter, for more metrics of the same throttle.</summary>
    public Meter Meter { get; }

    /// <summary>The counters. The meter reads the same ones, so each decision is counted once.</summary>
    public UsageMeter Usage { get; } = new();

    /// <inheritdoc/>
    public void Dispose()
    {
        Usage.Monitor?.Dispose();
        Meter.Dispose();
    }

    /// <summary>
    /// Adds the metrics <c>throttle.buckets</c>, <c>throttle.buckets.refused</c> and <c>throttle.buckets.max</c>, for the memory of this process.
    /// </summary>
    /// <param name="counts">Returns the number of buckets, by rule.</param>
    /// <param name="refusals">Returns how often there was no room for a bucket, by rule.</param>
    /// <param name="max">The maximum number of buckets.</param>
    public void MeasureBuckets(Func<IEnumerable<(string Rule, long Count)>> counts, Func<IEnumerable<(string Rule, long Count)>> refusals, long max) =>
        MeasureBuckets(counts, refusals, () => max);

    /// <summary>The same for a maximum that changes.</summary>
    internal void MeasureBuckets(Func<IEnumerable<(string Rule, long Count)>> counts, Func<IEnumerable<(string Rule, long Count)>> refusals, Func<long> max)
    {
        CountBuckets = () => counts().Sum(row => row.Count);
        Meter.CreateObservableGauge("throttle.buckets", () => counts().Select(OfRule), "{bucket}", "Buckets remembered, by rule.");
        Meter.CreateObservableGauge("throttle.buckets.max", max, "{bucket}", "The most buckets that may be remembered.");
        Meter.CreateObservableCounter(
            "throttle.buckets.refused", () => refusals().Select(OfRule), "{bucket}", "Times that there was no room for another bucket, by rule; a request may try twice before its on-error decides.");
    }

    /// <summary>Adds the metric <c>throttle.buckets.sleeping</c> of a silo.</summary>
    internal void MeasureSleepingBuckets(Func<IEnumerable<(string Rule, long Count)>> counts) => Meter.CreateObservableGauge(
        "throttle.buckets.sleeping", () => counts().Select(OfRule), "{bucket}", "Buckets remembered without an activation, by rule.");

    private static Measurement<long> OfRule((string Rule, long Count) row) => new(row.Count, new KeyValuePair<string, object?>("rule", row.Rule));

    /// <summary>Returns the number of buckets for which a stop needs time.</summary>
    internal Func<long> CountBuckets { get; set; } = static () => 0;

    /// <summary>Records how long a request of the sample took.</summary>
    internal void RecordDuration(long nanoseconds, bool isAllowed) =>
        _duration.Record(nanoseconds / 1e9, new KeyValuePair<string, object?>("outcome", isAllowed ? "allowed" : "refused"));

    /// <summary>Counts the answer of one rule.</summary>
    /// <param name="call">The call.</param>
    /// <param name="answer">The rule's answer.</param>
    /// <param name="isTaken">Whether permits were taken.</param>
    public void Count(in BucketCall call, in RuleDecision answer, bool isTaken) =>
        Count(call, OutcomeOf(answer), isTaken ? answer.Limiter.Grant.Permits : 0, answer.Limiter);

    /// <summary>Counts a limiter's answer to a call that took what it was granted.</summary>
    internal void Count(in BucketCall call, in LimiterDecision answer) => Count(
        call,
        answer.IsAllowed ? UsageOutcome.Allowed : call.Rule.Mode == RuleMode.Shadow ? UsageOutcome.ShadowRefused : UsageOutcome.Refused,
        answer.Grant.Permits,
        answer);

    /// <summary>Counts the answer of a request's only rule, and the request.</summary>
    internal void CountOnly(in BucketCall call, in LimiterDecision answer)
    {
        Count(call, answer);
        Usage.Requests.Count(answer.IsAllowed || call.Rule.Mode == RuleMode.Shadow);
    }

    private void Count(in BucketCall call, UsageOutcome outcome, long permits, in LimiterDecision answer)
    {
        var weight = Usage.Count(call.Set, call.Index, outcome, permits, IsOnlyCounted(call));
        if (answer.IsLocal)
        {
            CountLocal(call, answer.IsAllowed);
        }

        if (Usage.Monitor is { } monitor && (weight > 0 || monitor.IsWatched(call.Key)))
        {
            Note(monitor, call, outcome, answer, weight);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CountLocal(in BucketCall call, bool isAllowed) =>
        _local.Add(1, new("rule", call.Rule.Id), new("outcome", isAllowed ? "allowed" : "refused"));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Note(DecisionMonitor monitor, in BucketCall call, UsageOutcome outcome, in LimiterDecision answer, int weight) => monitor.Note(
        new(0, call.Set.Rules[call.Index].Id, call.Key, outcome, call.Permits, answer.Remaining, answer.RetryAfterTicks), weight);

    /// <summary>Counts permits that were returned.</summary>
    internal void CountReturned(in BucketCall call, long permits) => Usage.CountReturned(call.Set, call.Index, permits, IsOnlyCounted(call));

    /// <summary>Adds the version of the rules that this process uses. While they are not known, it has none.</summary>
    internal void MeasureVersion(IRules rules)
    {
        if (Interlocked.CompareExchange(ref _rules, rules, null) is not null)
        {
            return;
        }

        Meter.CreateObservableGauge("throttle.rules.version", Measure, "{version}", "The version of the rules that this process uses.");

        IEnumerable<Measurement<long>> Measure()
        {
            try
            {
                StartSeries(rules.Current);
                return [new(rules.Current.Version)];
            }
            catch (InvalidOperationException)
            {
                return [];
            }
        }
    }

    /// <summary>Adds the counter for requests that matched no rule.</summary>
    internal void CountUnmatched(UnmatchedWatch watch)
    {
        _unmatched = _unmatched.Add(watch);
        if (_unmatched.Length == 1)
        {
            Meter.CreateObservableCounter(
                "throttle.requests.unmatched", () => _unmatched.Sum(one => one.Count), "{request}", "Requests that matched no rule.");
        }
    }

    /// <summary>Whether an enforced rule is a shadow rule for the key of this call.</summary>
    private static bool IsOnlyCounted(in BucketCall call) => call.Rule.Mode != call.Set.Rules[call.Index].Mode;

    private static UsageOutcome OutcomeOf(in RuleDecision answer) =>
        answer.Error is not null ? UsageOutcome.Error
        : answer.IsAllowed ? UsageOutcome.Allowed
        : answer.Rule.Mode == RuleMode.Shadow ? UsageOutcome.ShadowRefused
        : UsageOutcome.Refused;

    private static Measurement<long> Measure(long count, string rule, string outcome) =>
        new(count, new("rule", rule), new("outcome", outcome));

    private IEnumerable<Measurement<long>> MeasureDecisions() => Usage.Read().SelectMany(row => new[]
    {
        Measure(row.Counts.Allowed, row.Rule, "allowed"),
        Measure(row.Counts.Refused, row.Rule, "refused"),
        Measure(row.Counts.ShadowRefused, row.Rule, "shadow_refused"),
        Measure(row.Counts.Errors, row.Rule, "error"),
    });

    private IEnumerable<Measurement<long>> MeasureRequests()
    {
        var counts = Usage.Requests.Cell.Read();
        yield return new(counts.Allowed, new KeyValuePair<string, object?>("outcome", "allowed"));
        yield return new(counts.Refused, new KeyValuePair<string, object?>("outcome", "refused"));
    }

    private IEnumerable<Measurement<long>> MeasurePermits() => Usage.Read()
        .Where(row => row.Counts.Permits > 0)
        .Select(row => new Measurement<long>(row.Counts.Permits, new KeyValuePair<string, object?>("rule", row.Rule)));

    private IEnumerable<Measurement<long>> MeasureReturned() => Usage.Cells
        .Select(cell => new Measurement<long>(cell.ReadReturned(), new KeyValuePair<string, object?>("rule", cell.Rule)));

    /// <summary>Counts the outcomes of queued work.</summary>
    public void Count(string ruleId, in WorkCounts counts)
    {
        Usage.Count(ruleId, new(counts.Queued, counts.Refused, 0, counts.Failed + counts.Expired, counts.Delivered));
        if (_work.Enabled)
        {
            CountWork(ruleId, "queued", counts.Queued);
            CountWork(ruleId, "refused", counts.Refused);
            CountWork(ruleId, "delivered", counts.Delivered);
            CountWork(ruleId, "retried", counts.Retried);
            CountWork(ruleId, "expired", counts.Expired);
            CountWork(ruleId, "failed", counts.Failed);
            CountWork(ruleId, "cancelled", counts.Cancelled);
            CountWork(ruleId, "dropped", counts.Dropped);
        }
    }

    /// <summary>Publishes zeros for rare events. A rate misses the first event of a series that begins with it.</summary>
    private void StartSeries(RuleSet set)
    {
        foreach (var rule in set.Rules.Where(rule => rule.CountsLocally))
        {
            _local.Add(0, new("rule", rule.Id), new("outcome", "allowed"));
            _local.Add(0, new("rule", rule.Id), new("outcome", "refused"));
        }

        foreach (var rule in set.Rules.Where(rule => rule.Limit is QueueSpec))
        {
            Array.ForEach(WorkOutcomes, outcome => _work.Add(0, new("rule", rule.Id), new("outcome", outcome)));
        }
    }

    private void CountWork(string ruleId, string outcome, int items)
    {
        if (items > 0)
        {
            _work.Add(items, new("rule", ruleId), new("outcome", outcome));
        }
    }
}
