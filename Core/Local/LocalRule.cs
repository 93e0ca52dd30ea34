using System.Runtime.CompilerServices;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Core.Local;

/// <summary>
/// The buckets of one rule of a <see cref="LocalThrottle"/>, by key. Calls need no attributes, match no rules and allocate nothing. Changes
/// of the rule apply at once. Safe from any number of threads.
/// </summary>
public sealed class LocalRule
{
    private readonly LocalThrottle _throttle;
    private readonly string _ruleId;
    private readonly KeyOverrides _overrides;
    private readonly UsageMeter _usage;
    private volatile Place _place;

    internal LocalRule(LocalThrottle throttle, string ruleId)
    {
        (_throttle, _ruleId) = (throttle, ruleId);
        _overrides = throttle.Rules.Overrides;
        _usage = throttle.Instruments.Usage;
        _place = new(RuleSet.Empty, -1, IsPlain: false);
    }

    /// <summary>Takes permits now, or refuses.</summary>
    /// <param name="key">The key of the bucket; see <see cref="BucketKey"/>. If callers have different limits, the bucket keeps the one that it has.</param>
    /// <param name="permits">0 to <see cref="Limits.MaxPermits"/>. The rule's cost is not applied. 0 asks without taking.</param>
    /// <returns>
    /// The limiter's answer. The rule's mode does not matter: a shadow rule refuses here, too, and the caller decides what to do.
    /// Only this bucket is asked: for <see cref="Rule.Overflow"/>, name the rule in a <see cref="ThrottleRequest"/>.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The permits are negative.</exception>
    /// <exception cref="InvalidOperationException">
    /// The rule was removed, or there is no room for another bucket because all of them hold debts.
    /// </exception>
    public LimiterDecision Acquire(string key, long permits = 1)
    {
        ArgumentNullException.ThrowIfNull(key);
        var place = PlaceNow();
        var isPlain = place.IsPlain && _overrides.Count == 0;
        if (isPlain && _throttle.TryAcquire(new(place.Set, place.Index, key, permits), out var decision))
        {
            _usage.Count(place.Set, place.Index, decision.IsAllowed ? UsageOutcome.Allowed : UsageOutcome.Refused, decision.Grant.Permits);
            _usage.Requests.Count(decision.IsAllowed);
            return decision;
        }

        return AcquireAny(key, permits, hasTried: isPlain);
    }

    // Inlined, its variables would have to be cleared for every call.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private LimiterDecision AcquireAny(string key, long permits, bool hasTried)
    {
        for (; ; hasTried = false)
        {
            var place = PlaceNow();
            key = place.Set.Rules[place.Index].NormalizeKey(key);
            var call = new BucketCall(place.Set, place.Index, key, permits).By(null).With(_overrides, _throttle.Buckets.Clock);
            if (!hasTried && _throttle.TryAcquire(call, out var decision))
            {
                _throttle.Instruments.CountOnly(call, decision);
                return decision;
            }

            // A stale answer means that the buckets are moving to another map.
            var answer = _throttle.Buckets.Reserve(call, 0);
            if (answer.IsAnswered)
            {
                _throttle.Instruments.CountOnly(call, answer.Value);
                return answer.Value;
            }

            if (!answer.IsStale)
            {
                throw new InvalidOperationException(
                    $"Rule '{_ruleId}' has no room for another bucket: {_throttle.BucketCount} hold debts that must be kept.");
            }
        }
    }

    private Place PlaceNow()
    {
        var set = _throttle.Rules.Current;
        var place = _place;
        return ReferenceEquals(place.Set, set) ? place : MoveTo(set);
    }

    private Place MoveTo(RuleSet set)
    {
        var index = set.IndexOf(_ruleId);
        if (index < 0)
        {
            throw new InvalidOperationException($"Rule '{_ruleId}' is gone from the rules, version {set.Version}.");
        }

        var rule = set.Rules[index];
        var isAsWritten = !set.HasVariants(index) && rule.Key.All(part => part.IsPlain);
        var place = new Place(set, index, isAsWritten && rule.Mode == RuleMode.Enforce && _usage.Monitor is null);
        _place = place;
        return place;
    }

    /// <summary>A plain rule takes keys as they are, has one limit for all, and only counts its answers.</summary>
    private sealed record Place(RuleSet Set, int Index, bool IsPlain);
}
