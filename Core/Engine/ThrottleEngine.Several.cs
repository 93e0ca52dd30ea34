using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <content>Answers a request with several rules, a shadow rule, or an id.</content>
public sealed partial class ThrottleEngine
{
    private const int FewCalls = 4;
    private static readonly Range[] OneRequest = [Range.All];

    private bool IsDispatched(in ThrottleRequest request) => _distant is not null && request is { Id: null, MaxWait.Ticks: 0 };

    /// <summary>Answers a request that has not exactly one enforced rule; null if a bucket needs a message.</summary>
    private Decision? TryAnswerSeveral(in ThrottleRequest request) => Match(request) switch
    {
        [] => Counted(DecideUnmatched(request)),
        var calls => _distant is null ? null : TryAnswerAll(calls),
    };

    private Decision? TryAnswerAll(BucketCall[] calls)
    {
        var few = default(InlineArray4<Answer<LimiterDecision>>);
        var answers = calls.Length <= FewCalls ? few[..calls.Length] : new Answer<LimiterDecision>[calls.Length];
        return _distant!.TryAcquireAll(calls, answers) ? Decide(calls, answers) : null;
    }

    private async ValueTask<Decision> DispatchAsync(ThrottleRequest request, BucketCall[] calls, CancellationToken cancellationToken)
    {
        var answers = await _distant!.AcquireEachAsync(calls, OneRequest, _onLate, cancellationToken).ConfigureAwait(false);
        return Decide(calls, answers) ?? await AskAnyAsync(request, waitUntilDue: false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Counts the answers to one request, and combines them.</summary>
    /// <returns>Null if the rules have changed. No permits were taken then.</returns>
    private Decision? Decide(ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers)
    {
        foreach (ref readonly var answer in answers)
        {
            if (answer.IsStale)
            {
                return null;
            }
        }

        if (calls is [{ Rule.Mode: RuleMode.Enforce }])
        {
            return One(calls[0], answers[0]);
        }

        var decision = Combine(calls, answers);
        Count(calls, answers, decision.IsAllowed, once: null);
        return Counted(decision);
    }

    private Decision Counted(Decision decision)
    {
        _instruments.Usage.Requests.Count(decision.IsAllowed);
        return decision;
    }

    private async ValueTask<Decision> AskSeveralAsync(
        ThrottleRequest request, BucketCall[] calls, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var askedAt = _clock.Now;
        var once = request.Id is null ? null : new OnceBuckets(_buckets, _clock, RequestNote.Of(request));
        var buckets = once ?? _buckets;
        var enforced = Array.TrueForAll(calls, c => c.Rule.Mode == RuleMode.Enforce) ? calls : Array.FindAll(calls, c => c.Rule.Mode == RuleMode.Enforce);
        var enforcedAnswers = enforced.Length == 0
            ? []
            : await buckets.AcquireAllAsync(enforced, request.MaxWait.Ticks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        var isTaken = true;
        for (var i = 0; i < enforced.Length; i++)
        {
            isTaken &= Passes(enforced[i], enforcedAnswers[i]);
        }

        if (Array.Exists(enforcedAnswers, a => a.IsStale) || (request.MaxWait > TimeSpan.Zero
            && await HasMetPauseAsync(new(buckets, enforced, enforcedAnswers, askedAt), request, waitUntilDue, cancellationToken).ConfigureAwait(false)))
        {
            return await AskAnyAsync(LeftOf(request, askedAt), waitUntilDue, cancellationToken).ConfigureAwait(false);
        }

        var answers = enforced.Length == calls.Length ? enforcedAnswers : new Answer<LimiterDecision>[calls.Length];
        for (int i = 0, next = 0; i < calls.Length; i++)
        {
            answers[i] = calls[i].Rule.Mode == RuleMode.Enforce
                ? enforcedAnswers[next++]
                : await AskShadowAsync(buckets, calls[i], isTaken, request.MaxWait.Ticks).ConfigureAwait(false);
        }

        var decision = Combine(calls, answers, once);
        Count(calls, answers, isTaken, once);
        return Counted(decision);
    }

    /// <summary>Asks a shadow rule. It takes the permits that it would take if it were the only enforced rule.</summary>
    private async ValueTask<Answer<LimiterDecision>> AskShadowAsync(IBuckets buckets, BucketCall call, bool isTaken, long maxWaitTicks)
    {
        var wait = call.Rule.Limit is ConcurrencySpec ? 0 : maxWaitTicks;
        var asking = (isTaken
            ? buckets.AcquireAsync(call, wait, waitUntilDue: false, CancellationToken.None)
            : buckets.RunAsync(call, new PeekOp(call.Permits, wait), CancellationToken.None)).AsTask();
        if (_distant is not null && !await _distant.IsInTimeAsync(asking).ConfigureAwait(false))
        {
            _ = CountLateAsync(call, asking, isTaken);
            return Answer<LimiterDecision>.Failed(IDistantBuckets.Late);
        }

        // If the rule was removed during the call, it must not affect the answer.
        var answer = await asking.ConfigureAwait(false);
        return answer.IsStale ? Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.RulesDiffer)) : answer;
    }

    private async Task CountLateAsync(BucketCall call, Task<Answer<LimiterDecision>> asking, bool isTaken) =>
        CountLate(call, await asking.ConfigureAwait(false), isTaken);

    /// <summary>Counts the answer of a shadow rule that came after the decision. Its lease ends at once, because the caller does not know it.</summary>
    private void CountLate(BucketCall call, Answer<LimiterDecision> answer, bool isTaken)
    {
        if (!answer.IsStale)
        {
            Count([call], [answer], isTaken, once: null);
        }

        if (isTaken && answer.Value.Grant.LeaseId != default)
        {
            _ = _buckets.RunAsync(call, ReturnOp.Of(answer.Value), CancellationToken.None).AsTask();
        }
    }
}
