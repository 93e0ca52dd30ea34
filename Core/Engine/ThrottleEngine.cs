using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Core.Engine;

/// <summary>
/// Answers every request: it matches the rules, builds the keys, takes permits from all buckets or none, and combines the answers. The same
/// code serves one process and a cluster. Only <see cref="IRules"/> and <see cref="IBuckets"/> differ.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class ThrottleEngine : IThrottle
{
    private const int MatchesOnStack = 16;
    private readonly IRules _rules;
    private readonly KeyOverrides _overrides;
    private readonly IBuckets _buckets;
    private readonly IDistantBuckets? _distant;
    private readonly Action<BucketCall, Answer<LimiterDecision>, bool> _onLate;
    private readonly MonotonicClock _clock;
    private readonly ThrottleInstruments _instruments;
    private readonly DecisionMonitor? _monitor;
    private readonly UnmatchedWatch _unmatched;

    /// <summary>Creates an engine.</summary>
    /// <param name="rules">The current rules.</param>
    /// <param name="buckets">The buckets.</param>
    /// <param name="clock">The time of answers that did not come from a bucket.</param>
    /// <param name="instruments">The metrics.</param>
    /// <param name="unmatched">What to do with requests that match no rule.</param>
    /// <param name="onUnmatched">
    /// Called at most once a minute after such requests, unless they are simply allowed; null for no call.
    /// </param>
    public ThrottleEngine(
        IRules rules,
        IBuckets buckets,
        MonotonicClock clock,
        ThrottleInstruments instruments,
        UnmatchedRequests unmatched = UnmatchedRequests.Allow,
        Action<string>? onUnmatched = null)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(buckets);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentNullException.ThrowIfNull(instruments);
        (_rules, _overrides, _buckets, _clock, _instruments) = (rules, rules.Overrides, buckets, clock, instruments);
        (_distant, _onLate) = (buckets as IDistantBuckets, CountLate);
        _monitor = instruments.Usage.Monitor;
        _unmatched = new(unmatched, onUnmatched, clock);
        instruments.CountUnmatched(_unmatched);
        instruments.MeasureVersion(rules);
    }

    /// <inheritdoc/>
    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request, waitUntilDue: true, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request, waitUntilDue: false, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        Check(request);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var calls = Match(request);
            var answers = new Answer<LimiterDecision>[calls.Length];
            for (var i = 0; i < calls.Length; i++)
            {
                answers[i] = await _buckets.RunAsync(calls[i], new PeekOp(calls[i].Permits, request.MaxWait.Ticks), cancellationToken).ConfigureAwait(false);
            }

            if (calls.Length == 0)
            {
                return new(_clock.Now, isAllowed: request.Rule is not null || !_unmatched.Refuses);
            }

            if (!answers.Any(a => a.IsStale))
            {
                return Combine(calls, answers);
            }
        }
    }

    /// <inheritdoc/>
    public bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        decision = null;
        if (request is not { Id: null, MaxWait.Ticks: 0 })
        {
            return false;
        }

        using var span = ThrottleTraces.StartDecision();
        long? startedAt = _monitor is { IsTimingDue: true } ? _monitor.StartTiming() : null;
        if (!TryAnswer(request, out var only, out decision) && (only.Set is not null || (decision = TryAnswerSeveral(request)) is null))
        {
            return false;
        }

        ThrottleTraces.Describe(span, decision);
        if (startedAt is { } start)
        {
            _instruments.RecordDuration(_monitor!.EndTiming(start, decision.IsAllowed), decision.IsAllowed);
        }

        return true;
    }

    /// <summary>Answers a request that matched no rule. If a rule was named and is off, the request is allowed.</summary>
    private Decision DecideUnmatched(in ThrottleRequest request)
    {
        if (request.Rule is not null)
        {
            return new(_clock.Now);
        }

        _unmatched.Note(_rules.Current, request.Attributes);
        return new(_clock.Now, isAllowed: !_unmatched.Refuses);
    }

    /// <summary>Answers a request, at once or when it may proceed. The request is passed by reference, because it is large.</summary>
    public ValueTask<Decision> AskAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken) =>
        ThrottleTraces.AreOn
            ? AskTracedAsync(request, waitUntilDue, cancellationToken)
            : AskUntracedAsync(request, waitUntilDue, cancellationToken);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ValueTask<Decision> AskUntracedAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (request.MaxWait != TimeSpan.Zero || request.Id is not null || cancellationToken.IsCancellationRequested)
        {
            return AskAnyAsync(request, waitUntilDue, cancellationToken);
        }

        return _monitor is { IsTimingDue: true }
            ? MeasureAsync(_monitor.StartTiming(), request, waitUntilDue, cancellationToken)
            : AskWithoutWaitAsync(request, waitUntilDue, cancellationToken);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ValueTask<Decision> AskWithoutWaitAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken) =>
        TryAnswer(request, out var call, out var decision) ? new(decision)
            : call.Set is null ? AskAnyAsync(request, waitUntilDue, cancellationToken)
            : AskOneAsync(request, call, waitUntilDue, cancellationToken);

    /// <summary>Answers a request, and notes how long that took.</summary>
    private async ValueTask<Decision> MeasureAsync(long startedAt, ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var decision = await AskWithoutWaitAsync(request, waitUntilDue, cancellationToken).ConfigureAwait(false);
        _instruments.RecordDuration(_monitor!.EndTiming(startedAt, decision.IsAllowed), decision.IsAllowed);
        return decision;
    }

    private static void Check(in ThrottleRequest request)
    {
        if (request.Cost is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(
                nameof(request), request.Cost, $"cost is {request.Cost}; use 0 to {Limits.MaxPermits}.");
        }

        if (request.MaxWait < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(
                nameof(request), request.MaxWait, $"MaxWait is {request.MaxWait}; use zero or more.");
        }

        if (request is { Key: not null, Rule: null })
        {
            throw new ArgumentException($"Key is '{request.Key}' without a rule; a key names a bucket of one rule.", nameof(request));
        }
    }

    /// <summary>
    /// Handles the common case: one enforced rule, no waiting, and a bucket that answers at once. It is a separate method, because the
    /// other cases need many local variables that would have to be cleared on each call.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="call">The call to the only bucket, even if it did not answer at once; the default value when there is none.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryAnswer(in ThrottleRequest request, out BucketCall call, [NotNullWhen(true)] out Decision? decision)
    {
        Check(request);
        var set = _rules.Current;
        var index = OnlyRule(set, request);
        if (index >= 0 && set.Rules[index] is { Mode: RuleMode.Enforce } rule)
        {
            var permits = set.CostsOne(index) ? request.Cost : rule.CostOf(request.Attributes, request.Cost);
            call = new(set, index, KeyOf(rule, request), permits);
            if (set.HasVariants(index))
            {
                call = AsItHolds(call, request);
                rule = call.Rule;
            }

            if (_overrides.Count > 0)
            {
                call = call.With(_overrides, _clock);
                rule = call.Rule;
            }

            if (rule.Mode != RuleMode.Enforce)
            {
                call = default;
            }
            else if (_buckets.TryAcquire(call, out var answer))
            {
                decision = Decide(call, answer);
                return true;
            }
        }
        else
        {
            call = default;
        }

        decision = null;
        return false;
    }

    /// <summary>Counts the answer of the only bucket of a request, and makes it the decision.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Decision Decide(in BucketCall call, in LimiterDecision answer)
    {
        _instruments.CountOnly(call, answer);
        return answer.IsAllowed
            ? new(call.Rule, call.Key, answer, answer.Grant.ValidAt)
            : new(call.Rule, call.Key, RuleAnswers.WithEndOfBlock(call.Rule, answer, _clock), _clock.Now);
    }

    private ValueTask<Decision> AskAnyAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        Check(request);
        cancellationToken.ThrowIfCancellationRequested();
        return AskAsync(request, Match(request), waitUntilDue, cancellationToken);
    }

    private ValueTask<Decision> AskAsync(
        in ThrottleRequest request, BucketCall[] calls, bool waitUntilDue, CancellationToken cancellationToken) =>
        calls switch
        {
            [] => new(Counted(DecideUnmatched(request))),
            [var only] when only.Rule.Mode == RuleMode.Enforce && request.Id is null => AskOneAsync(request, only, waitUntilDue, cancellationToken),
            _ when IsDispatched(request) => TryAnswerAll(calls) is { } decision ? new(decision) : DispatchAsync(request, calls, cancellationToken),
            _ => AskSeveralAsync(request, calls, waitUntilDue, cancellationToken),
        };

    /// <summary>Asks one enforced rule, when the caller may wait or the bucket is in another process.</summary>
    private ValueTask<Decision> AskOneAsync(
        in ThrottleRequest request, in BucketCall call, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var askedAt = request.MaxWait == TimeSpan.Zero ? 0 : _clock.Now;
        var asking = _buckets.AcquireAsync(call, request.MaxWait.Ticks, waitUntilDue, cancellationToken);
        if (!asking.IsCompletedSuccessfully)
        {
            return AwaitOneAsync(asking, request, call, askedAt, waitUntilDue, cancellationToken);
        }

        var answer = asking.Result;
        return answer.IsStale ? AskAnyAsync(request, waitUntilDue, cancellationToken)
            : answer.Value.IsAllowed || request.MaxWait == TimeSpan.Zero ? new(One(call, answer))
            : AwaitOneAsync(new(answer), request, call, askedAt, waitUntilDue, cancellationToken);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Decision> AwaitOneAsync(
        ValueTask<Answer<LimiterDecision>> asking,
        ThrottleRequest request,
        BucketCall call,
        long askedAt,
        bool waitUntilDue,
        CancellationToken cancellationToken)
    {
        var answer = await asking.ConfigureAwait(false);
        var mustAskAgain = answer.IsStale || (request.MaxWait > TimeSpan.Zero
            && await HasMetPauseAsync(new(_buckets, [call], [answer], askedAt), request, waitUntilDue, cancellationToken).ConfigureAwait(false));
        return mustAskAgain ? await AskAnyAsync(LeftOf(request, askedAt), waitUntilDue, cancellationToken).ConfigureAwait(false) : One(call, answer);
    }

    private ThrottleRequest LeftOf(in ThrottleRequest request, long askedAt) =>
        request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, Ticks.Add(askedAt, request.MaxWait.Ticks) - _clock.Now)) };
}
