using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Pauses buckets, and lets callers wait for the end of a pause. They hold no permits meanwhile, and then ask again.</summary>
internal sealed class Pauses(IBuckets buckets, MonotonicClock clock)
{
    private const string Host = "host";

    private volatile bool _mayBePaused = true;

    /// <summary>Whether any bucket may be paused.</summary>
    public bool MayExist => _mayBePaused;

    public static bool CanPause(BucketCall call) => call.Rule is { Mode: RuleMode.Enforce, Limit.HasBuckets: true };

    /// <summary>Declares that no other engine uses the buckets. Until this one pauses any, it then need not ask them for a pause.</summary>
    public void AssumeNoOtherEngine() => _mayBePaused = false;

    /// <summary>Pauses buckets of a request. A rule for all hosts together would also stop the calls to hosts that have asked for no pause.</summary>
    /// <returns>The buckets that were asked, and their answers.</returns>
    public async Task<(BucketCall[] Calls, Answer<LimiterDecision>[] Answers)> PauseAsync(
        ThrottleRequest request, BucketCall[] matched, TimeSpan duration, CancellationToken cancellationToken)
    {
        _mayBePaused = true;
        var all = Array.FindAll(matched, CanPause);
        var calls = Array.FindAll(all, call => DependsOnHost(call.Rule));
        if (calls.Length == 0 && all is [{ Set: var set }, ..])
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

        var pausing = calls.Select((call, i) => buckets.RunAsync(call, new PauseOp(duration.Ticks, intervals[i]), cancellationToken).AsTask());
        return (calls, await Task.WhenAll(pausing).ConfigureAwait(false));
    }

    /// <summary>Returns the ticks until the last pause of some buckets ends; 0 if there is none. A bucket that does not answer counts as not paused.</summary>
    public async ValueTask<long> ReadAsync(IEnumerable<BucketCall> calls, CancellationToken cancellationToken)
    {
        var pausable = calls.Where(call => _mayBePaused && CanPause(call));
        var levels = await ReadLevelsAsync(pausable, cancellationToken).ConfigureAwait(false);
        return TicksLeftOf(levels);
    }

    /// <summary>Returns the level of each bucket. A paused bucket answers with a refusal until the end of its pause.</summary>
    public Task<Answer<LimiterDecision>[]> ReadLevelsAsync(IEnumerable<BucketCall> calls, CancellationToken cancellationToken) =>
        Task.WhenAll(calls.Select(call => buckets.RunAsync(call, PauseOp.Read, cancellationToken).AsTask()));

    /// <summary>Returns the ticks until the last pause among some levels ends; 0 if there is none.</summary>
    public static long TicksLeftOf(Answer<LimiterDecision>[] levels) =>
        levels.Select(level => level.Value.RetryAfterTicks).DefaultIfEmpty().Max();

    /// <summary>Waits for the end of a pause that has refused a request which may wait.</summary>
    /// <returns>Whether the caller must ask again.</returns>
    public ValueTask<bool> MustAskAgainAsync(BucketRequests request, CancellationToken cancellationToken) =>
        request.Where(request.IsRefusal) is [_, ..] refusing ? WaitIfPausedAsync(request, refusing, cancellationToken) : new(false);

    private static bool DependsOnHost(Rule rule) => rule.Key.Any(part => part.Attribute == Host) || rule.Match.Any(condition => condition.Attribute == Host);

    /// <summary>A full concurrency rule names the end of a lease, but its holder may free the place during the pause.</summary>
    private static long LeastWaitOf(in BucketCall call, in LimiterDecision refusal, bool isPaused) => refusal switch
    {
        { NeverFits: true } => Ticks.Never,
        _ when isPaused && call.IsLeased => 0,
        _ => refusal.RetryAfterTicks,
    };

    /// <summary>A lockout or a full queue also refuses callers that could wait. A pause that has ended just now is known by its time having come.</summary>
    private async ValueTask<bool> WaitIfPausedAsync(BucketRequests request, List<int> refusing, CancellationToken cancellationToken)
    {
        var now = clock.Now;
        var longestWait = Ticks.Add(request.AskedAt, request.MaxWaitTicks) - now;
        var isPaused = refusing.Exists(i => request.Answers[i].Value.IsPaused);
        var retryAfter = refusing.Max(i => LeastWaitOf(request.Calls[i], request.Answers[i].Value, isPaused));
        if (retryAfter == Ticks.Never || retryAfter > longestWait)
        {
            return false;
        }

        var left = await ReadAsync(refusing.Select(i => request.Calls[i]), cancellationToken).ConfigureAwait(false);
        if (left > longestWait)
        {
            return false;
        }

        if (left > 0)
        {
            request.Once?.Keeper?.KeepDuring(left);
            await GrantedWait.UntilAsync(clock.Time, clock, Ticks.Add(now, left), cancellationToken).ConfigureAwait(false);
        }

        return left > 0 || clock.Now >= Ticks.Add(request.AskedAt, retryAfter);
    }
}
