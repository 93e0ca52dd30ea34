using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Checks a request, and finds its buckets: one for each matching rule, with the limit that the key has there.</summary>
internal sealed class RequestMatcher(KeyOverrides overrides, MonotonicClock clock, bool refusesUnmatched)
{
    public KeySpellings Spellings { get; } = new(overrides, clock);

    /// <summary>Returns the calls to all buckets of a request. <see cref="WrittenKeys"/> may still have to choose their keys.</summary>
    /// <param name="set">The rules.</param>
    /// <param name="request">The request.</param>
    /// <param name="isFree">Whether to ask for no permits, so that the request need not have the attributes of its cost.</param>
    public BucketCall[] Match(RuleSet set, in ThrottleRequest request, bool isFree = false) => MatchOnly(set, request, out var only, isFree) ?? [only];

    /// <summary>The same without an array for the common case of one rule.</summary>
    /// <returns>Null if there is exactly one call, which is then <paramref name="only"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BucketCall[]? MatchOnly(RuleSet set, in ThrottleRequest request, out BucketCall only, bool isFree = false)
    {
        Check(request);
        if (request.Extras is { Others.Length: > 0 })
        {
            only = default;
            return MatchParts(set, request, isFree);
        }

        if (refusesUnmatched && LacksRuleInOneReading(set, request))
        {
            only = default;
            return [];
        }

        var index = request.Rule is null ? set.MatchOnly(request.Attributes, out var several) : NamedRule(set, request.Rule, out several);
        if (several is null)
        {
            CreateCall(set, index, request, isFree, out only);
            return null;
        }

        only = default;
        var calls = new BucketCall[several.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            CreateCall(set, several[i], request, isFree, out calls[i]);
        }

        return calls;
    }

    /// <summary>Returns the call to the overflow of a rule; null if there is none, or if that rule cannot price the request.</summary>
    public BucketCall? OverflowOf(in BucketCall call, in ThrottleRequest request) =>
        TargetAt(call, call.Set.OverflowOf(call.Index), PartWith(call, request));

    /// <summary>Returns the call to a present or former target; null if it is removed, has another key, or lacks a price.</summary>
    public BucketCall? TargetOf(in BucketCall head, string bucketsId, in ThrottleRequest request)
    {
        var index = head.Set.IndexOfBuckets(bucketsId);
        var hasSameKey = index >= 0 && head.Set.Rules[index].Key == head.Rule.Key;
        return hasSameKey ? TargetAt(head, index, request) : null;
    }

    private static bool LacksRuleInOneReading(RuleSet set, in ThrottleRequest request) =>
        request.Rule is null && request.Attributes.Spellings != OtherSpellings.None && !set.CoversEachReading(request.Attributes);

    /// <summary>Returns each bucket of any part once, in the order of the rules; none if an unmatched part is refused.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private BucketCall[] MatchParts(RuleSet set, in ThrottleRequest request, bool isFree)
    {
        var all = new List<BucketCall>();
        foreach (var part in request.Split())
        {
            var calls = Match(set, part, isFree);
            if (calls.Length == 0 && part.Rule is null && refusesUnmatched)
            {
                return [];
            }

            all.AddRange(calls);
        }

        return [.. all.DistinctBy(call => call.Bucket).OrderBy(call => call.Index)];
    }

    /// <summary>Returns the request, or its first part that leads to a bucket. A target has the key of the rule that names it.</summary>
    private ThrottleRequest PartWith(BucketCall call, in ThrottleRequest request)
    {
        return request.Others.Length == 0
            ? request
            : Array.Find(request.Split(), part => Array.Exists(Match(call.Set, part, isFree: true), LeadsToCall));

        bool LeadsToCall(BucketCall head) => (head.Key == call.Key || head.WrittenKey == call.Key) && OverflowChains.SharePayer(head, call);
    }

    private BucketCall? TargetAt(in BucketCall head, int index, in ThrottleRequest request)
    {
        if (index < 0)
        {
            return null;
        }

        try
        {
            var seen = request with { Attributes = head.Set.AttributesForTarget(index, head.Index, request.Attributes) };
            CreatePlainCall(head.Set, index, seen, isFree: false, out var target);
            return target.Key == head.Key ? target : Spellings.WithKey(target, head.Key);
        }
        catch (ArgumentException)
        {
            // The refusal stands. Behind a proxy that fails open, an error would let the request pass for free.
            return null;
        }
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
            throw new ArgumentException("Key is set without a rule; a key names a bucket of one rule.", nameof(request));
        }
    }

    /// <summary>Finds a rule by its id. One that is off matches nothing.</summary>
    private static int NamedRule(RuleSet set, string ruleId, out int[]? none)
    {
        var index = set.IndexOf(ruleId) is >= 0 and var found ? found : throw new UnknownRuleException(ruleId, set);
        none = set.Rules[index].Mode == RuleMode.Off ? [] : null;
        return index;
    }

    /// <summary>Returns the call as the rule holds for the caller. A request that names a bucket may not tell what its limit depends on.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static BucketCall ForCaller(in BucketCall call, in ThrottleRequest request) =>
        call.By(CallerText.Of(
            call.Rule.LimitBy is not { } attribute ? null : request.Attributes.FindPlan(attribute) ?? (request.Key is null ? "" : null),
            call.Set.CycleOf(call.Index, request.Attributes)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void CreateCall(RuleSet set, int index, in ThrottleRequest request, bool isFree, out BucketCall call)
    {
        if (set.HasView(index, request.Attributes))
        {
            CreateCallByView(set, index, request, isFree, out call);
        }
        else
        {
            CreatePlainCall(set, index, request, isFree, out call);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CreateCallByView(RuleSet set, int index, in ThrottleRequest request, bool isFree, out BucketCall call)
    {
        var seen = request with { Attributes = set.AttributesFor(index, request.Attributes) };
        CreatePlainCall(set, index, seen, isFree, out call);
        if (request.Key is null)
        {
            call = Spellings.Choose(call, request.Attributes, seen.Attributes);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void CreatePlainCall(RuleSet set, int index, in ThrottleRequest request, bool isFree, out BucketCall call)
    {
        var rule = set.Rules[index];
        var permits = isFree ? 0 : set.CostsOne(index) ? request.Cost : rule.CostOf(request.Attributes, request.Cost);
        var key = request.Rule is null ? rule.KeyOf(request.Attributes)
            : request.Key is { } named ? rule.NormalizeKey(named)
            : rule.KeyOf(request.Attributes, missing: "");
        call = new(set, index, key, permits);
        if (set.HasVariants(index))
        {
            call = ForCaller(call, request);
        }

        if (overrides.Count > 0)
        {
            call = call.With(overrides, clock);
        }
    }
}
