using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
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
    private readonly IRules _rules;
    private readonly IBuckets _buckets;
    private readonly MonotonicClock _clock;
    private readonly ThrottleInstruments _instruments;
    private readonly DecisionMonitor? _monitor;
    private readonly RequestMatcher _matcher;
    private readonly WrittenKeys _writtenKeys;
    private readonly Blocks _blocks;
    private readonly Enforcement _enforcement;
    private readonly DecisionMaker _decisions;
    private readonly FormerPayers _formerPayers;
    private readonly ExcessCharges _excess;
    private readonly OverflowRefunds _overflowRefunds;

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
        var watch = new UnmatchedWatch(unmatched, onUnmatched, clock);
        (_rules, _buckets, _clock, _instruments, _monitor) = (rules, buckets, clock, instruments, instruments.Usage.Monitor);
        _matcher = new(rules.Overrides, clock, watch.Refuses);
        _writtenKeys = new(rules, buckets, _matcher);
        _decisions = new(clock, instruments, rules, watch);
        var allOrNone = new AllOrNone(buckets, clock);
        Pauses = new(buckets, clock);
        _blocks = new(rules, _matcher, clock);
        var paid = new PaidCallers(buckets, clock, allOrNone, _blocks, new(this, clock));
        var due = new DueCallers(clock, allOrNone, Pauses, _blocks, paid);
        _enforcement = new(buckets, clock, allOrNone, new(buckets, clock, allOrNone), new(buckets, allOrNone, _decisions), Pauses, due);
        _formerPayers = new(buckets, _matcher, clock);
        _excess = new(buckets, rules.Overrides, clock, instruments);
        _overflowRefunds = new(buckets, _matcher, rules.Overrides, _clock);
        instruments.CountUnmatched(watch);
        instruments.MeasureVersion(rules);
    }

    internal Pauses Pauses { get; }

    /// <inheritdoc/>
    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request, waitUntilDue: true, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request, waitUntilDue: false, cancellationToken);

    /// <summary>Answers a request, at once or when it may proceed. The request is passed by reference, because it is large.</summary>
    public ValueTask<Decision> AskAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken) =>
        StartTiming(IsPlain(request)) is var startedAt && (startedAt is not null || ThrottleTraces.AreOn)
            ? ObserveAsync(request, waitUntilDue, startedAt, cancellationToken)
            : DecideAsync(request, waitUntilDue, cancellationToken);

    /// <inheritdoc/>
    public bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        decision = null;
        if (IsPlain(request))
        {
            using var span = ThrottleTraces.StartDecision();
            var startedAt = StartTiming(true);
            decision = TryDecideDirectly(request, out _) is { } direct ? Observed(direct, span, startedAt) : null;
        }

        return decision is not null;
    }

    /// <inheritdoc/>
    public async ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var chosen = await _writtenKeys.MatchAsync(request, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            if (chosen.IsDecidedByFailure)
            {
                return _decisions.Combine(request, chosen.Failed!, chains: null)!;
            }

            var calls = chosen.Calls;
            var all = new BucketRequests(calls, BucketRequests.One) { MaxWaitTicks = request.MaxWait.Ticks, AskedAt = _clock.Now };
            all = OverflowChains.AreNeeded(calls) ? WithChains(all, request, formerPayers: null) : all;
            if (request.KeepTicks > 0)
            {
                using var keeper = new IdKeeper(_buckets, _clock, all with { Once = new(_buckets, RequestNote.Of(request)) });
                keeper.KeepDuring(Math.Min(request.KeepTicks, Pause.LongestTicks));
            }

            var shown = await _enforcement.PeekAsync(all, cancellationToken).ConfigureAwait(false);
            if (_decisions.Combine(request, OverflowAnswers.WithFailed(shown, chosen.Failed), all.Chains) is { } decision)
            {
                return decision;
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        if (duration < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(duration), duration, $"duration is {duration}; use zero or more.");
        }

        while (true)
        {
            var isFree = request.Rule is not null;
            var chosen = await _writtenKeys.MatchEarlierAsync(request, isFree, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            var (calls, answers) = await Pauses.PauseAsync(request, chosen.Calls, duration, cancellationToken).ConfigureAwait(false);
            if (!Array.Exists(answers, answer => answer.IsStale))
            {
                var shown = OverflowAnswers.WithFailed(new(calls, BucketRequests.One) { Answers = answers }, chosen.Failed);
                return shown.Calls.Length == 0 ? new(_clock.Now) : _decisions.Combine(shown.Calls, shown.Answers);
            }
        }
    }

    /// <summary>Whether a request has neither an id nor a wait. Only such requests are answered by a direct call, or travel in a batch.</summary>
    private static bool IsPlain(in ThrottleRequest request) => request is { Id: null, MaxWait.Ticks: 0 };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ValueTask<Decision> DecideAsync(in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return TryDecideDirectly(request, out var calls) is { } decision ? new(decision) : AskBucketsAsync(request, calls!, waitUntilDue, cancellationToken);
    }

    /// <summary>Matches the rules, and tries the direct call, which needs no message and no await.</summary>
    /// <returns>Null if the buckets must be asked with <paramref name="calls"/>.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Decision? TryDecideDirectly(in ThrottleRequest request, out BucketCall[]? calls)
    {
        calls = _matcher.MatchOnly(_rules.Current, request, out var only);
        if (calls is not null || only.Rule.Mode != RuleMode.Enforce || only.WrittenKey is not null)
        {
            return TryDecideAll(request, calls ??= [only]);
        }

        if (IsPlain(request) && _buckets.TryAcquire(only, out var answer) && (answer.IsAllowed || only.Rule.Overflow is null))
        {
            return answer.IsAllowed || !request.IsTrial ? _decisions.Decide(only, answer) : DecideTrial(request, only, answer);
        }

        calls = [only];
        return null;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Decision? DecideTrial(in ThrottleRequest request, in BucketCall call, in LimiterDecision refusal) =>
        _decisions.Decide(request, [call], [new(refusal)]);

    // This is a method of its own, because its variables would have to be cleared for every request.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Decision? TryDecideAll(in ThrottleRequest request, ReadOnlySpan<BucketCall> calls)
    {
        if (OverflowChains.AreNeeded(calls))
        {
            return null;
        }

        if (WrittenKeys.AreOpen(calls))
        {
            return IsPlain(request) && _writtenKeys.TryMatch(request) is { } chosen ? TryDecideAll(request, chosen) : null;
        }

        var few = default(InlineArray4<Answer<LimiterDecision>>);
        var answers = calls.Length <= 4 ? few[..calls.Length] : new Answer<LimiterDecision>[calls.Length];
        return calls.Length == 0 || (IsPlain(request) && _buckets.TryAcquireAll(calls, answers)) ? _decisions.Decide(request, calls, answers) : null;
    }

    private ValueTask<Decision> AskBucketsAsync(
        in ThrottleRequest request, BucketCall[] calls, bool waitUntilDue, CancellationToken cancellationToken) =>
        WrittenKeys.AreOpen(calls)
            ? ChooseAndAskAsync(request, waitUntilDue, cancellationToken)
            : AskChosenAsync(request, new(calls, Failed: null), waitUntilDue, cancellationToken);

    private async ValueTask<Decision> ChooseAndAskAsync(ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var chosen = await _writtenKeys.MatchAsync(request, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return chosen.IsDecidedByFailure
            ? _decisions.Decide(request, chosen.Failed!, chains: null)!
            : await AskChosenAsync(request, chosen, waitUntilDue, cancellationToken).ConfigureAwait(false);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Decision> AskChosenAsync(
        ThrottleRequest request, ChosenCalls chosen, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var calls = chosen.Calls;
        var isWaiter = request.MaxWait != TimeSpan.Zero || request.MissedAt != 0;
        var all = new BucketRequests(calls, BucketRequests.One)
        {
            MaxWaitTicks = request.MaxWait.Ticks,
            AskedAt = isWaiter ? _clock.Now : 0,
            WaitUntilDue = waitUntilDue,
            Once = request.Id is null ? null : new(_buckets, RequestNote.Of(request)),
        };
        if (all.Once is not null && _formerPayers.MayExist(calls))
        {
            all = WithChains(all, request, await _formerPayers.FindAsync(request, all, cancellationToken).ConfigureAwait(false));
        }
        else if (OverflowChains.AreNeeded(calls) && !request.SkipsOverflow)
        {
            all = WithChains(all, request, formerPayers: null);
        }

        var waiter = isWaiter ? new StrongBox<ThrottleRequest>(request) : null;
        var shown = await _enforcement.AnswerAsync(all, waiter, cancellationToken).ConfigureAwait(false);
        if (_decisions.Decide(request, OverflowAnswers.WithFailed(shown, chosen.Failed), all.Chains) is { } decision)
        {
            return decision.Delay > TimeSpan.Zero ? decision.WithAsked(request) : decision;
        }

        request = request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, Ticks.Add(all.AskedAt, all.MaxWaitTicks) - _clock.Now)) };
        request = all.Once?.MissedAt is { } missedAt ? request.AfterMissing(missedAt) : request;
        return await DecideAsync(request, waitUntilDue, cancellationToken).ConfigureAwait(false);
    }

    private BucketRequests WithChains(BucketRequests all, ThrottleRequest request, Dictionary<int, OverflowLink?>? formerPayers) =>
        all with { Chains = new(_buckets, _clock, all, call => _matcher.OverflowOf(call, request), formerPayers) };

    /// <returns>A timestamp if this decision is one of those whose duration is measured; otherwise null.</returns>
    private long? StartTiming(bool mayBeTimed) => mayBeTimed && _monitor is { IsTimingDue: true } ? _monitor.StartTiming() : null;

    private async ValueTask<Decision> ObserveAsync(ThrottleRequest request, bool waitUntilDue, long? startedAt, CancellationToken cancellationToken)
    {
        using var span = ThrottleTraces.StartDecision();
        return Observed(await DecideAsync(request, waitUntilDue, cancellationToken).ConfigureAwait(false), span, startedAt);
    }

    private Decision Observed(Decision decision, Activity? span, long? startedAt)
    {
        ThrottleTraces.Describe(span, decision);
        if (startedAt is { } start)
        {
            _instruments.RecordDuration(_monitor!.EndTiming(start, decision.IsAllowed), decision.IsAllowed);
        }

        return decision;
    }
}
