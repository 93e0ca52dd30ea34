using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Combines the answers of a request's buckets into its decision, and counts them.</summary>
internal sealed class DecisionMaker(MonotonicClock clock, ThrottleInstruments instruments, IRules rules, UnmatchedWatch unmatched)
{
    /// <summary>Decides a request by the answer of its only rule, which is enforced.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Decision Decide(in BucketCall call, in LimiterDecision answer)
    {
        instruments.CountOnly(call, answer);
        return answer.IsAllowed
            ? new(call.Rule, call.Key, answer, answer.Grant.ValidAt)
            : new(call.Rule, call.Key, RuleAnswers.WithEndOfBlock(call.Rule, answer, clock), clock.Now);
    }

    /// <summary>Decides any request.</summary>
    /// <returns>Null if the request must be asked again. No permits were taken then.</returns>
    public Decision? Decide(
        in ThrottleRequest request, ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, OnceRequest? once = null)
    {
        if (once is null && calls is [{ Rule.Mode: RuleMode.Enforce }] && answers[0].IsAnswered && !request.IsTrial)
        {
            return Decide(calls[0], answers[0].Value);
        }

        if (calls.IsEmpty && request.Rule is null)
        {
            unmatched.Note(rules.Current, request.Attributes);
        }

        if (Combine(request, calls, answers, once) is not { } decision)
        {
            return null;
        }

        Count(request, decision, calls, answers, once);
        return decision;
    }

    /// <summary>Decides a single request, which may have overflow chains.</summary>
    /// <returns>Null if the request must be asked again. No permits were taken then.</returns>
    public Decision? Decide(in ThrottleRequest request, BucketRequests shown, OverflowChains? chains)
    {
        if (chains is null)
        {
            return Decide(request, shown.Calls, shown.Answers, shown.Once);
        }

        var decision = Combine(request, shown, chains);
        if (decision is not null)
        {
            Count(request, decision, shown.Calls, shown.Answers, shown.Once);
        }

        return decision;
    }

    /// <summary>Like <see cref="Decide(in ThrottleRequest, BucketRequests, OverflowChains?)"/>, but counts nothing.</summary>
    public Decision? Combine(in ThrottleRequest request, BucketRequests shown, OverflowChains? chains)
    {
        var plain = Combine(request, shown.Calls, shown.Answers, shown.Once);
        return plain is null || chains is null ? plain : OverflowAnswers.WithPayers(plain, shown, chains);
    }

    /// <summary>Counts a request, and the answers of its rules.</summary>
    private void Count(
        in ThrottleRequest request, Decision decision, ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers,
        OnceRequest? once)
    {
        if (request.IsTrial && decision.MayWaitHelp)
        {
            return;
        }

        Count(calls, answers, decision.IsAllowed, once);
        instruments.Usage.Requests.Count(decision.IsAllowed);
    }

    /// <summary>Like <see cref="Combine(ReadOnlySpan{BucketCall}, ReadOnlySpan{Answer{LimiterDecision}}, OnceRequest?)"/>, for any answers.</summary>
    /// <returns>Null if an answer is stale. A request that names a rule which is off is allowed.</returns>
    public Decision? Combine(
        in ThrottleRequest request, ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, OnceRequest? once = null)
    {
        foreach (ref readonly var answer in answers)
        {
            if (answer.IsStale)
            {
                return null;
            }
        }

        return calls.IsEmpty ? new(clock.Now, isAllowed: request.Rule is not null || !unmatched.Refuses) : Combine(calls, answers, once);
    }

    /// <summary>Combines answers without counting them.</summary>
    public Decision Combine(ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, OnceRequest? once = null)
    {
        var all = new RuleDecision[calls.Length];
        var (decisive, isAllowed) = (-1, true);
        var (delay, at) = (0L, 0L);
        for (var i = 0; i < calls.Length; i++)
        {
            all[i] = AnswerOf(calls[i], answers[i]);
            if (calls[i].Rule.Mode == RuleMode.Enforce)
            {
                isAllowed &= all[i].IsAllowed;
                delay = Math.Max(delay, all[i].Limiter.DelayTicks);
                at = Math.Max(at, all[i].Limiter.Grant.ValidAt);
                decisive = decisive < 0 || IsMoreDecisive(all[i], all[decisive]) ? i : decisive;
            }
        }

        return new(all, decisive, isAllowed, isAllowed ? delay : 0, isAllowed && at > 0 ? at : clock.Now, once?.Request, isAllowed ? once?.Granted : null);
    }

    /// <summary>
    /// Counts the answers. If no permits were taken, only refusals count. A bucket that granted the same request before is not counted again.
    /// </summary>
    public void Count(ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, bool isTaken, OnceRequest? once)
    {
        for (var i = 0; i < calls.Length; i++)
        {
            if (isTaken && once is null && answers[i].IsAnswered && calls[i].Rule.Mode == RuleMode.Enforce)
            {
                instruments.Count(calls[i], answers[i].Value);
                continue;
            }

            var answered = AnswerOf(calls[i], answers[i]);
            if ((isTaken || !answered.IsAllowed) && once?.IsRepeated(calls[i]) != true && !ReferenceEquals(answered.Error, ShadowRules.Late))
            {
                instruments.Count(calls[i], answered, isTaken && answered.IsAllowed);
            }
        }
    }

    public RuleDecision AnswerOf(in BucketCall call, in Answer<LimiterDecision> answer) => answer.Error is null
        ? new(call.Rule, call.Key, answer.Value.NeverFits ? RuleAnswers.WithEndOfBlock(call.Rule, answer.Value, clock) : answer.Value)
        : new(call.Rule, call.Key, answer.Error);

    public static bool IsMoreDecisive(in RuleDecision one, in RuleDecision other)
    {
        if (one.IsAllowed != other.IsAllowed)
        {
            return !one.IsAllowed;
        }

        return one.IsAllowed
            ? other.Error is not null || (one.Error is null && one.Limiter.Remaining < other.Limiter.Remaining)
            : Severity(one) > Severity(other);
    }

    /// <summary>
    /// Ranks refusals by how long they last. A block without an end ranks highest, then one whose cost never fits, and an error ranks lowest.
    /// </summary>
    private static long Severity(in RuleDecision refused) =>
        refused is { Rule.Limit.HasBuckets: false, Limiter.RetryAfterTicks: 0 } ? long.MaxValue
        : refused.Limiter.NeverFits ? long.MaxValue - 1
        : refused.Limiter.RetryAfterTicks;
}
