using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <content>Finds the buckets for a request, and combines their answers.</content>
public sealed partial class ThrottleEngine
{
    private BucketCall CallFor(RuleSet set, int index, in ThrottleRequest request) =>
        CallFor(set, index, request, set.Rules[index].CostOf(request.Attributes, request.Cost));

    private BucketCall CallFor(RuleSet set, int index, in ThrottleRequest request, long permits)
    {
        BucketCall call = new(set, index, KeyOf(set.Rules[index], request), permits);
        return (set.HasVariants(index) ? AsItHolds(call, request) : call).With(_overrides, _clock);
    }

    /// <summary>Returns the call as the rule holds for the caller. A request that names a bucket may not tell what its limit depends on.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static BucketCall AsItHolds(in BucketCall call, in ThrottleRequest request) =>
        call.By(CallerText.Of(
            call.Rule.LimitBy is not { } attribute ? null : request.Attributes.Find(attribute) ?? (request.Key is null ? "" : null),
            call.Set.CycleOf(call.Index, request.Attributes)));

    private static string KeyOf(Rule rule, in ThrottleRequest request) =>
        request.Rule is null ? rule.KeyOf(request.Attributes)
        : request.Key is { } key ? rule.NormalizeKey(key)
        : rule.KeyOf(request.Attributes, missing: "");

    /// <summary>Returns the index of the only rule to ask; -1 when there is none or more than one.</summary>
    private static int OnlyRule(RuleSet set, in ThrottleRequest request) =>
        request.Rule is null ? set.MatchOnly(request.Attributes) : NamedRule(set, request.Rule);

    /// <summary>Returns the index of a rule by its id; -1 when it is off.</summary>
    private static int NamedRule(RuleSet set, string ruleId)
    {
        var index = set.IndexOf(ruleId);
        return index < 0 ? throw new UnknownRuleException(ruleId, set)
            : set.Rules[index].Mode == RuleMode.Off ? -1
            : index;
    }

    private BucketCall[] CallsFor(RuleSet set, ReadOnlySpan<int> matches, in ThrottleRequest request)
    {
        var calls = new BucketCall[matches.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            calls[i] = CallFor(set, matches[i], request);
        }

        return calls;
    }

    private BucketCall[] Match(in ThrottleRequest request) => Match(_rules.Current, request);

    private BucketCall[] Match(RuleSet set, in ThrottleRequest request)
    {
        if (request.Rule is { } ruleId)
        {
            return NamedRule(set, ruleId) is >= 0 and var named ? [CallFor(set, named, request)] : [];
        }

        var matches = new MatchBuffer(stackalloc int[MatchesOnStack]);
        try
        {
            set.Match(request.Attributes, ref matches);
            return CallsFor(set, matches.Items, request);
        }
        finally
        {
            matches.Dispose();
        }
    }

    private static bool Passes(in BucketCall call, in Answer<LimiterDecision> answer) =>
        answer.Error is null ? answer.Value.IsAllowed : call.Rule.OnError == OnError.Allow;

    private RuleDecision AnswerOf(in BucketCall call, in Answer<LimiterDecision> answer) => answer.Error is null
        ? new(call.Rule, call.Key, answer.Value.NeverFits ? RuleAnswers.WithEndOfBlock(call.Rule, answer.Value, _clock) : answer.Value)
        : new(call.Rule, call.Key, answer.Error);

    private Decision One(in BucketCall call, in Answer<LimiterDecision> answer)
    {
        var answered = AnswerOf(call, answer);
        _instruments.Count(call, answered, answered.IsAllowed);
        _instruments.Usage.Requests.Count(answered.IsAllowed);
        return new(answered, answered.IsAllowed && answered.Error is null ? answered.Limiter.Grant.ValidAt : _clock.Now);
    }

    private Decision Combine(ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, OnceBuckets? once = null)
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

        return new(all, decisive, isAllowed, isAllowed ? delay : 0, isAllowed && at > 0 ? at : _clock.Now, once?.Request, isAllowed ? once?.Granted : null);
    }

    /// <summary>
    /// Counts the answers. If no permits were taken, only refusals count. A bucket that granted the same request before is not counted again.
    /// </summary>
    private void Count(ReadOnlySpan<BucketCall> calls, ReadOnlySpan<Answer<LimiterDecision>> answers, bool isTaken, OnceBuckets? once)
    {
        for (var i = 0; i < calls.Length; i++)
        {
            if (isTaken && once is null && answers[i].IsAnswered && calls[i].Rule.Mode == RuleMode.Enforce)
            {
                _instruments.Count(calls[i], answers[i].Value);
                continue;
            }

            var answered = AnswerOf(calls[i], answers[i]);
            if ((isTaken || !answered.IsAllowed) && once?.IsRepeated(calls[i]) != true && !ReferenceEquals(answered.Error, IDistantBuckets.Late))
            {
                _instruments.Count(calls[i], answered, isTaken && answered.IsAllowed);
            }
        }
    }

    private static bool IsMoreDecisive(in RuleDecision one, in RuleDecision other)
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
