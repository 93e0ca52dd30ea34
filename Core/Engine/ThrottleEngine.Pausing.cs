using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <content>Pauses buckets, and lets callers wait for the end of a pause. They hold no permits meanwhile, and then ask again.</content>
public sealed partial class ThrottleEngine
{
    private const string Host = "host";

    // A caller that was answered sooner has not waited. A pause since then is like one that begins while its call is on the way.
    private const long LeastWaitTicks = 10 * TimeSpan.TicksPerMillisecond;

    private volatile bool _hasPaused;

    /// <summary>Whether no other engine uses the buckets. Until this one pauses any, it then need not ask them for a pause.</summary>
    internal bool IsAlone { get; init; }

    /// <inheritdoc/>
    public async ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        Check(request);
        if (duration < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(duration), duration, $"duration is {duration}; use zero or more.");
        }

        _hasPaused = true;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (calls, intervals) = CallsToPause(request);
            var answers = await Task.WhenAll(calls.Select(
                (call, i) => _buckets.RunAsync(call, new PauseOp(duration.Ticks, intervals[i]), cancellationToken).AsTask())).ConfigureAwait(false);
            if (!Array.Exists(answers, answer => answer.IsStale))
            {
                return calls.Length == 0 ? new(_clock.Now) : Combine(calls, answers);
            }
        }
    }

    private static bool CanPause(BucketCall call) => call.Rule is { Mode: RuleMode.Enforce, Limit.HasBuckets: true };

    private static bool DependsOnHost(Rule rule) => rule.Key.Any(part => part.Attribute == Host) || rule.Match.Any(condition => condition.Attribute == Host);

    /// <summary>Finds the buckets of a request. A rule for all hosts together would also stop the calls to hosts that have asked for no pause.</summary>
    /// <returns>The buckets, and the <see cref="Pause.IntervalTicks"/> of each.</returns>
    private (BucketCall[] Calls, long[] Intervals) CallsToPause(in ThrottleRequest request)
    {
        // A pause has no cost, so a named rule does not need the attributes of its cost.
        var set = _rules.Current;
        var matched = request.Rule is { } id && NamedRule(set, id) is >= 0 and var index ? [CallFor(set, index, request, permits: 0)] : Match(set, request);
        var all = Array.FindAll(matched, CanPause);
        var calls = Array.FindAll(all, call => DependsOnHost(call.Rule));
        if (calls.Length == 0)
        {
            var hasOtherHosts = request.Rule is null && request.Attributes.Find(Host) is not null && set.Rules.Any(DependsOnHost);
            calls = Array.FindAll(all, call => !hasOtherHosts || call.Rule.Key.Count + call.Rule.Match.Count > 0);
        }

        // If only quotas pause, one of them spreads the callers at the rate of a rule that does not, and whose permits mean the same.
        var intervals = Array.ConvertAll(calls, call => Pause.IntervalOf(call.Rule.Limit));
        if (intervals is [_, ..] && intervals.Max() == 0)
        {
            intervals[0] = all.Where(call => call.Permits == calls[0].Permits).Max(call => Pause.IntervalOf(call.Rule.Limit));
        }

        return (calls, intervals);
    }

    /// <summary>Returns the ticks until the last pause of some buckets ends; 0 if there is none. A bucket that does not answer counts as not paused.</summary>
    private async ValueTask<long> ReadPauseAsync(IEnumerable<BucketCall> calls, CancellationToken cancellationToken)
    {
        if (IsAlone && !_hasPaused)
        {
            return 0;
        }

        var asking = calls.Where(CanPause).Select(call => _buckets.RunAsync(call, PauseOp.Read, cancellationToken).AsTask());
        return (await Task.WhenAll(asking).ConfigureAwait(false)).Select(answer => answer.Value.RetryAfterTicks).DefaultIfEmpty().Max();
    }

    /// <summary>Handles the answers to a request that may wait, if a pause has refused it, or has begun while its caller waited.</summary>
    /// <returns>Whether the caller must ask again. It then has no permits.</returns>
    private ValueTask<bool> HasMetPauseAsync(Attempt attempt, in ThrottleRequest request, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var refusing = attempt.Where(answer => answer is { IsAnswered: true, Value.IsAllowed: false });
        if (refusing.Length > 0)
        {
            var retryAfter = refusing.Max(i => attempt.Answers[i].Value is { NeverFits: false } refusal ? refusal.RetryAfterTicks : Ticks.Never);
            return retryAfter < Ticks.Never && retryAfter <= LeftOf(request, attempt.AskedAt).MaxWait.Ticks
                ? WaitIfPausedAsync(refusing.Select(i => attempt.Calls[i]), Ticks.Add(attempt.AskedAt, retryAfter), cancellationToken)
                : new(false);
        }

        return waitUntilDue && _clock.Now - attempt.AskedAt >= LeastWaitTicks ? GiveBackIfPausedAsync(attempt) : new(false);
    }

    /// <summary>A lockout or a full queue also refuses callers that could wait. A pause that has ended just now is known by its time having come.</summary>
    private async ValueTask<bool> WaitIfPausedAsync(IEnumerable<BucketCall> calls, long retryAt, CancellationToken cancellationToken)
    {
        var now = _clock.Now;
        var left = await ReadPauseAsync(calls, cancellationToken).ConfigureAwait(false);
        if (left > 0)
        {
            await GrantedWait.UntilAsync(_clock.Time, _clock, Ticks.Add(now, left), cancellationToken).ConfigureAwait(false);
        }

        return left > 0 || _clock.Now >= retryAt;
    }

    private async ValueTask<bool> GiveBackIfPausedAsync(Attempt attempt)
    {
        var granted = attempt.Where(answer => answer.IsGranted());
        if (await ReadPauseAsync(granted.Select(i => attempt.Calls[i]), CancellationToken.None).ConfigureAwait(false) == 0)
        {
            return false;
        }

        foreach (var i in granted.Reverse())
        {
            // A request with an id must end even if its limit keeps the permits. Otherwise it would get the same grant again.
            await (attempt.Buckets is OnceBuckets once
                ? once.WithdrawAsync(attempt.Calls[i], WithdrawCause.Failed)
                : (Task)_buckets.RunAsync(attempt.Calls[i], ReturnOp.Of(attempt.Answers[i].Value), CancellationToken.None).AsTask()).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>The answers of a request's enforced rules, and the instant at which they were asked.</summary>
    private sealed record Attempt(IBuckets Buckets, BucketCall[] Calls, Answer<LimiterDecision>[] Answers, long AskedAt)
    {
        public int[] Where(Func<Answer<LimiterDecision>, bool> isMeant) => [.. Enumerable.Range(0, Calls.Length).Where(i => isMeant(Answers[i]))];
    }
}
