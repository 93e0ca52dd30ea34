using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds blocks that have begun since a request got its permits. It needs no message.</summary>
internal sealed class Blocks(IRules rules, RequestMatcher matcher, MonotonicClock clock)
{
    /// <summary>Whether a request that has waited would now be refused by a block.</summary>
    /// <param name="request">The request.</param>
    /// <param name="granted">The calls that have allowed it, with the targets of overflows.</param>
    public bool Stop(in ThrottleRequest request, BucketCall[] granted)
    {
        var set = rules.Current;
        var isUnchanged = rules.Overrides.Count == 0 && ReferenceEquals(set, granted[0].Set);

        // If the request has passed a block already, asking again would never end.
        if (isUnchanged || Array.Exists(granted, IsBlock))
        {
            return false;
        }

        return Array.Exists(granted, call => IsBlockedIn(set, call)) || MatchesBlock(set, request);
    }

    /// <summary>Whether a decision with a delay knows its request, and a block now matches that.</summary>
    public bool Stop(Decision decision) => decision.Asked is { } request && MatchesBlock(rules.Current, request);

    /// <summary>Whether the bucket of a grant is blocked, whichever plan its request has named.</summary>
    /// <param name="call">A call under the current rules.</param>
    public bool Stop(in BucketCall call)
    {
        var present = call.With(rules.Overrides, clock);
        var isOnlyDefault = call.KeepsLimit && ReferenceEquals(present.Rule.Limit, call.Set.Rules[call.Index].Limit);
        return IsBlock(present) && !isOnlyDefault;
    }

    private static bool IsBlock(BucketCall call) => call.Rule is { Mode: RuleMode.Enforce, Limit: BlockSpec };

    private bool IsBlockedIn(RuleSet set, in BucketCall earlier) =>
        PlacedRule.Find(set, earlier.Rule.BucketsId) is { } placed
        && Stop(new BucketCall(set, placed.Index, earlier.Key, 0).By(earlier.Caller));

    private bool MatchesBlock(RuleSet set, in ThrottleRequest request)
    {
        try
        {
            return Array.Exists(matcher.Match(set, request, isFree: true), IsBlock);
        }
        catch (ArgumentException)
        {
            // An edit has removed the rule that the request names, or needs an attribute that it lacks.
            return false;
        }
    }
}
