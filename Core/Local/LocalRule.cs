using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>
/// The buckets of one rule of a <see cref="LocalThrottle"/>, by key. Calls need no attributes, match no rules and allocate nothing. Changes
/// of the rule apply at once. Safe from any number of threads.
/// </summary>
public sealed class LocalRule
{
    private readonly LocalThrottle _throttle;
    private readonly string _ruleId;
    private volatile Place _place;

    internal LocalRule(LocalThrottle throttle, string ruleId)
    {
        (_throttle, _ruleId) = (throttle, ruleId);
        _place = new(RuleSet.Empty, -1);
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
        while (true)
        {
            var place = PlaceNow();
            key = place.Set.Rules[place.Index].NormalizeKey(key);
            var call = new BucketCall(place.Set, place.Index, key, permits).By(null).With(_throttle.Rules.Overrides, _throttle.Buckets.Clock);
            if (_throttle.TryAcquire(call, out var decision))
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

        var place = new Place(set, index);
        _place = place;
        return place;
    }

    private sealed record Place(RuleSet Set, int Index);
}
