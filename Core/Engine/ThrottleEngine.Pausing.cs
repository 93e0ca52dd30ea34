using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <content>Pauses buckets, and keeps callers back whose permits were granted before the pause.</content>
public sealed partial class ThrottleEngine
{
    // A caller that was answered sooner has not waited. A pause since then is like one that begins while its call is on the way.
    private const long LeastWaitTicks = 10 * TimeSpan.TicksPerMillisecond;

    /// <inheritdoc/>
    public async ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        Check(request);
        if (duration < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(duration), duration, $"duration is {duration}; use zero or more.");
        }

        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var calls = CallsToPause(request);
            var answers = await Task.WhenAll(calls.Select(
                call => _buckets.RunAsync(call, new PauseOp(duration.Ticks, Pause.IntervalOf(call.Rule.Limit)), cancellationToken).AsTask())).ConfigureAwait(false);
            if (!Array.Exists(answers, answer => answer.IsStale))
            {
                return calls.Length == 0 ? new(_clock.Now) : Combine(calls, answers);
            }
        }
    }

    private static bool CanPause(BucketCall call) => call.Rule is { Mode: RuleMode.Enforce, Limit.HasBuckets: true };

    private static bool DependsOnHost(BucketCall call) =>
        call.Rule.Key.Any(part => part.Attribute == "host") || call.Rule.Match.Any(condition => condition.Attribute == "host");

    /// <summary>Finds the buckets of a request. A rule for all hosts together would also stop the calls to hosts that have asked for no pause.</summary>
    private BucketCall[] CallsToPause(in ThrottleRequest request)
    {
        // A pause has no cost, so a named rule does not need the attributes of its cost.
        var set = _rules.Current;
        var calls = request.Rule is { } id && NamedRule(set, id) is >= 0 and var index ? [CallFor(set, index, request, permits: 0)] : Match(set, request);
        calls = Array.FindAll(calls, CanPause);
        return Array.Exists(calls, DependsOnHost) ? Array.FindAll(calls, DependsOnHost) : calls;
    }

    /// <summary>Whether one of the buckets is paused. A bucket that does not answer counts as not paused, because it has granted the permits.</summary>
    private async ValueTask<bool> IsPausedAsync(IEnumerable<BucketCall> calls, CancellationToken cancellationToken)
    {
        var asking = calls.Where(CanPause).Select(call => _buckets.RunAsync(call, PauseOp.Read, cancellationToken).AsTask());
        return Array.Exists(await Task.WhenAll(asking).ConfigureAwait(false), answer => answer is { IsAnswered: true, Value.IsAllowed: false });
    }

    private bool HasWaited(in ThrottleRequest request, bool waitUntilDue, long askedAt) =>
        waitUntilDue && request.MaxWait > TimeSpan.Zero && _clock.Now - askedAt >= LeastWaitTicks;

    /// <summary>Gives permits back if a pause has begun while their caller waited for them.</summary>
    /// <returns>Whether the caller must ask again.</returns>
    private async ValueTask<bool> GiveBackIfPausedAsync(IBuckets buckets, BucketCall[] calls, Answer<LimiterDecision>[] answers)
    {
        var granted = Enumerable.Range(0, calls.Length).Where(i => answers[i].IsGranted()).Reverse().ToArray();
        if (!await IsPausedAsync(granted.Select(i => calls[i]), CancellationToken.None).ConfigureAwait(false))
        {
            return false;
        }

        foreach (var i in granted)
        {
            await buckets.RunAsync(calls[i], ReturnOp.Of(answers[i].Value), CancellationToken.None).ConfigureAwait(false);
        }

        return true;
    }
}
