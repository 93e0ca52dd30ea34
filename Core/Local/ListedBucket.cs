using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>A row of a list of buckets.</summary>
/// <param name="Shown">The level, or the reason why it is unknown.</param>
/// <param name="Standing">The further facts; null if the bucket could not tell them.</param>
internal readonly record struct ListedBucket(RuleDecision Shown, Standing? Standing = null)
{
    /// <summary>Whether the bucket has use or a balance, or may have.</summary>
    public bool IsWorthListing =>
        Shown.Error is not null || Shown.Limiter.ResetAfterTicks > 0 || Standing is { Balance: not null } or { Use.RestingUse: > 0 };

    /// <summary>Creates a row whose rule has the limit of the key; null if the standing tells no level.</summary>
    public static ListedBucket? Of(Rule rule, string key, Standing? standing)
    {
        if (standing?.Use is not { } use)
        {
            return null;
        }

        var own = standing.Limit is { } limit && limit != rule.Limit ? rule with { Limit = limit } : rule;
        return new(new(own, key, LimiterDecision.Allowed(use.Limit, use.Remaining, 0, use.ResetAfterTicks, default)), standing);
    }
}
