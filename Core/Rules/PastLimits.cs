using System.Collections.Immutable;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>The limits that a rule had until an edit. An idle key follows each edit later, as of its instant.</summary>
/// <param name="Rule">The fields that decide about limits. The rule and its overflow go by the ids of their buckets.</param>
/// <param name="EndedBy">The version of the edit.</param>
/// <param name="EndedAt">The instant of the edit, from a <see cref="ChangeClock"/>.</param>
internal sealed record PastLimits(Rule Rule, long EndedBy, long EndedAt)
{
    /// <summary>The time for which earlier limits and overrides are kept: the longest period of a limit.</summary>
    public const long KeptTicks = Limits.MaxPeriodTicks;

    /// <summary>The most that are kept for one rule, or for one key or pattern.</summary>
    public const int MostKept = 32;

    // Every process gets the history with the rules.
    private const int MostBeyondRules = 1_000;

    public PlacedRule Placed => new(Set, 0);

    private RuleSet Set => field ??= new([Rule with { Overflow = null }]);

    /// <summary>Returns the history after an edit, the oldest first.</summary>
    public static ImmutableArray<PastLimits> After(IEnumerable<PastLimits> past, IReadOnlyList<Rule> before, RuleSet next, long at)
    {
        var all = past.Where(one => one.EndedAt > at - KeptTicks).ToList();
        var absent = all.Select(one => one.Rule.Id).ToHashSet(StringComparer.Ordinal);
        var renamed = before.Where(rule => rule.Buckets is not null).ToDictionary(rule => rule.Id, rule => rule.BucketsId);
        foreach (var old in before)
        {
            absent.Remove(old.BucketsId);
            var index = next.IndexOfBuckets(old.BucketsId);
            var target = old.Overflow is { } id ? renamed.GetValueOrDefault(id, id) : null;
            if (index < 0 || !HasSameLimits(old, next.Rules[index]) || (target is not null && target != next.TargetOf(index)))
            {
                all.Add(new(LimitsOf(old) with { Overflow = target }, next.Version, at));
            }
        }

        foreach (var returned in next.Rules.Where(rule => absent.Contains(rule.BucketsId)))
        {
            all.Add(new(LimitBy.Unlimited(returned.BucketsId), next.Version, at));
        }

        var kept = all.GroupBy(one => one.Rule.Id, StringComparer.Ordinal).SelectMany(ofRule => ofRule.TakeLast(MostKept));
        return [.. kept.OrderBy(one => one.EndedBy).TakeLast(next.Rules.Length + MostBeyondRules)];
    }

    public static bool HasSameLimits(Rule one, Rule other) =>
        one.Limit == other.Limit && one.Plans == other.Plans && one.OnChange == other.OnChange;

    private static Rule LimitsOf(Rule rule) => new()
    {
        Id = rule.BucketsId,
        Key = rule.Key,
        Limit = rule.Limit,
        Plans = rule.Plans,
        OnChange = rule.OnChange,
        AcrossRegions = rule.AcrossRegions,
    };
}
