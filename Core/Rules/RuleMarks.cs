using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>The versions of the rules that have ended state of one rule. A bucket compares them with the version that it last followed.</summary>
/// <param name="BucketsSince">The last version that began new buckets, except for those with a balance or a quota.</param>
/// <param name="QuotasSince">The last version that also reset the quotas.</param>
/// <param name="PurgedAt">The version of the last purge, which ends everything.</param>
internal readonly record struct RuleMarks(long BucketsSince, long QuotasSince, long PurgedAt = 0)
{
    /// <summary>Returns the marks of one edit, for buckets that have followed version 0.</summary>
    public static RuleMarks OfEdit(Rule before, Rule rule) => default(RuleMarks).After(before, rule, version: 1);

    /// <summary>Returns the marks without those of later versions.</summary>
    public RuleMarks UpTo(long version) => new(
        BucketsSince <= version ? BucketsSince : 0,
        QuotasSince <= version ? QuotasSince : 0,
        PurgedAt <= version ? PurgedAt : 0);

    /// <summary>Returns the marks after an edit. A rule that loses its buckets or gets them back resets no quota, so that a rollback is whole.</summary>
    public RuleMarks After(Rule before, Rule rule, long version)
    {
        if ((rule.Limit == before.Limit && rule.Plans == before.Plans) || rule.OnChangeFrom(before) != OnChange.Reset)
        {
            return this;
        }

        var resetsQuotas = rule.OnChange == OnChange.Reset && HasOwnBuckets(before) && HasOwnBuckets(rule);
        return this with { BucketsSince = version, QuotasSince = resetsQuotas ? version : QuotasSince };
    }

    private static bool HasOwnBuckets(Rule rule) => rule.AllLimits.Any(limit => limit.HasBuckets && limit is not QueueSpec);
}
