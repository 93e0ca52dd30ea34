using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Core.Local;

/// <summary>
/// A throttle in this process. Its answers are exact, and its memory is bounded by the live debts. Safe from any number of threads.
/// </summary>
/// <example>
/// <code>
/// await using var throttle = new LocalThrottle(LimitBy.TokenBucket("per-client", capacity: 20, refill: "10/s", key: "user"));
/// var decision = await throttle.AcquireAsync([("user", "42")]);
/// Console.WriteLine(decision.IsAllowed ? $"go, {decision.Remaining} left" : $"wait {decision.RetryAfter}");
/// </code>
/// </example>
public sealed class LocalThrottle : DelegatingThrottle, IClockedThrottle, IBucketList, IDisposable, IAsyncDisposable
{
    private readonly LocalBuckets _buckets;
    private readonly IBuckets _asked;
    private readonly ThrottleInstruments _instruments;
    private readonly ThrottleEngine _engine;

    /// <summary>Creates a throttle with fixed rules.</summary>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    public LocalThrottle(params IEnumerable<Rule> rules)
        : this(new LocalRules(rules))
    {
    }

    /// <summary>Creates a throttle with fixed rules and options.</summary>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public LocalThrottle(IEnumerable<Rule> rules, LocalThrottleOptions options)
        : this(new LocalRules(rules), options)
    {
    }

    /// <summary>Creates a throttle whose rules may change while it runs.</summary>
    /// <param name="rules">The current rules. Disposing the throttle does not dispose them.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public LocalThrottle(IRules rules, LocalThrottleOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(rules);
        options ??= new();
        if (options.MaxBuckets < 1)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.MaxBuckets, $"MaxBuckets is {options.MaxBuckets}; use 1 or more.");
        }

        ArgumentOutOfRangeException.ThrowIfNegative(options.MonitoredKeys);
        if (!Enum.IsDefined(options.Unmatched))
        {
            throw new ArgumentOutOfRangeException(
                nameof(options), options.Unmatched, $"Unmatched is {options.Unmatched}; use one of {string.Join(", ", Enum.GetNames<UnmatchedRequests>())}.");
        }

        (Rules, Time) = (rules, options.TimeProvider);
        _buckets = new(rules, options);
        _instruments = new(scope: this);
        if (options.MonitoredKeys > 0)
        {
            Recent = new LocalRecentDecisions(_instruments.Usage.StartMonitor(_buckets.Clock, options.MonitoredKeys));
        }

        _asked = options.RegionCounts is { } regionCounts ? new RegionBuckets(_buckets, regionCounts) : _buckets;
        options.RegionCounts?.Attach(_buckets);
        _engine = new(rules, _asked, _buckets.Clock, _instruments, options.Unmatched, options.OnUnmatched);
        _engine.Pauses.AssumeNoOtherEngine();
        InlineLimits = new LocalInlineLimits(_buckets.Inline, _instruments.Usage);
        Usage = new LocalUsage(_instruments.Usage, options.NodeName, Ticks.ToInstant(_buckets.Clock.Now));
        _instruments.MeasureBuckets(
            () => _buckets.Counts().Select(c => (c.Rule.Id, (long)c.Count)).Concat(_buckets.Inline.Counts().Select(c => (c.Name, (long)c.Count))),
            _buckets.Refusals,
            () => _buckets.Max);
        _instruments.Meter.CreateObservableGauge("throttle.waiters", () => WaiterCount, "{caller}", "Callers that wait for their turn.");
    }

    /// <summary>The current rules.</summary>
    public IRules Rules { get; }

    /// <summary>
    /// Inline limits: buckets whose limit comes with each call. They share the throttle's clock and its maximum number of buckets.
    /// </summary>
    public IInlineLimits InlineLimits { get; }

    /// <summary>The throttle's decisions since it was created, counted by rule.</summary>
    public IUsage Usage { get; }

    /// <summary>The throttle's recent decisions; null unless <see cref="LocalThrottleOptions.MonitoredKeys"/> is above 0.</summary>
    public IRecentDecisions? Recent { get; }

    /// <summary>The number of buckets in memory.</summary>
    public long BucketCount => _buckets.Count;

    /// <summary>The number of callers that wait under a single rule.</summary>
    public int WaiterCount => _buckets.WaiterCount;

    /// <summary>
    /// Returns the buckets of one rule, for calls by key without matching. This is the fastest way when the rule is known.
    /// </summary>
    /// <exception cref="UnknownRuleException">There is no such rule now.</exception>
    public LocalRule For(string ruleId) => Rules.Current.IndexOf(ruleId) >= 0
        ? new(this, ruleId)
        : throw new UnknownRuleException(ruleId, Rules.Current);

    /// <inheritdoc/>
    public ValueTask<BucketPage?> ListAsync(string ruleId, string? after, int limit, CancellationToken cancellationToken = default)
    {
        IBucketList.Check(ruleId, limit);
        cancellationToken.ThrowIfCancellationRequested();
        return new(_buckets.List(ruleId, StartOf(after), limit));
    }

    ValueTask<BucketPage?> IBucketList.ListRestingAsync(string bucketsId, string? after, int limit, CancellationToken cancellationToken) =>
        new(_buckets.ListResting(bucketsId, StartOf(after), limit));

    /// <inheritdoc/>
    public override bool AnswersAtOnce => true;

    /// <inheritdoc/>
    public override bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        if (request.MaxWait != TimeSpan.Zero)
        {
            decision = null;
            return false;
        }

        // Buckets in this process have answered when the call returns.
        var asking = _engine.ReserveAsync(request);
        decision = asking.IsCompleted ? asking.Result : asking.AsTask().GetAwaiter().GetResult();
        return true;
    }

    /// <inheritdoc/>
    protected override IThrottle Inner => _engine;

    /// <inheritdoc/>
    public override ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        _engine.AskAsync(request, waitUntilDue: true, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        _engine.AskAsync(request, waitUntilDue: false, cancellationToken);

    /// <summary>
    /// Stops all timers and metrics. Callers that wait for a granted instant are still served. Callers that wait in line for a lease, and
    /// later calls, get an <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Dispose()
    {
        _buckets.Dispose();
        _instruments.Dispose();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    internal LocalBuckets Buckets => _buckets;

    internal TimeProvider Time { get; }

    TimeProvider IClockedThrottle.Time => Time;

    internal ThrottleInstruments Instruments => _instruments;

    internal bool TryAcquire(in BucketCall call, out LimiterDecision decision) => _asked.TryAcquire(call, out decision);

    internal long MissingOf(string ruleId, string key) => ((ISharedBuckets)_buckets).MissingOf(ruleId, key) ?? 0;

    private static long StartOf(string? after) => after is null ? 0
        : long.TryParse(after, NumberStyles.None, CultureInfo.InvariantCulture, out var start) ? start
        : throw new FormatException($"'{ShownText.Of(after)}' is not the next of a page.");
}
