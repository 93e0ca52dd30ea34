using Throttle.Core.Limiters;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>Finds valid rules that most likely do not do what their author wants.</summary>
internal static class RuleWarnings
{
    /// <summary>From this limit on, a sliding window refuses no steady client that stays 5 % below it.</summary>
    public const int LeastSlidingWindow = 20;

    /// <summary>Returns every warning about valid rules. The sequence is lazy.</summary>
    public static IEnumerable<RuleWarning> Of(IReadOnlyList<Rule> rules)
    {
        var own =
            from rule in rules
            from message in MistakesOf(rule).Append(LockoutAfterCrash(rule)).OfType<string>()
            select new RuleWarning(rule.Id, message);
        return own.Concat(CountedRules.Warnings(rules));
    }

    /// <summary>Returns the messages about the names, patterns, plans, numbers and delivery of one rule.</summary>
    public static IEnumerable<string> MistakesOf(Rule rule) =>
        RuleNames.Warnings(rule)
            .Concat(DeadPatterns.Of(rule))
            .Concat(DeadValues.Of(rule))
            .Concat(SmallWindowsOf(rule))
            .Concat(WorkQueueRules.Warnings(rule))
            .Concat(UrlPlaceholders.Warnings(rule))
            .Concat(SecretNames.Warnings(rule));

    /// <summary>Describes the effect of a crash on a long limit in memory that fails closed; null for any other rule.</summary>
    public static string? LockoutAfterCrash(Rule rule)
    {
        var longLimits = rule.AllLimits.Where(limit => limit is not QueueSpec && limit.RefillTicks > TimeSpan.TicksPerMinute).ToList();
        if (longLimits.Count == 0 || !rule.PresumesUse())
        {
            return null;
        }

        var lasting = longLimits.Max(limit => limit.LongestUseTicks);
        var howLong = lasting == Ticks.Never ? "indefinitely" : $"for up to {Durations.FormatWait(lasting)}";
        var remedy = rule.Limit is SpacingSpec ? "durability: persisted" : "durability: persisted, or on-error: allow";
        return $"after a crash, this limit in memory presumes even new keys used {howLong}; use {remedy}.";
    }

    private static IEnumerable<string> SmallWindowsOf(Rule rule)
    {
        var plans = (rule.Plans?.All ?? []).Select(plan => (plan.Limit, Place: $" in plan '{ShownText.Of(plan.Value)}'"));
        var cost = Math.Max(1, rule.Cost.Permits);
        foreach (var (limit, place) in plans.Prepend((rule.Limit, "")))
        {
            if (limit is SlidingWindowSpec window && window.Limit / cost < LeastSlidingWindow)
            {
                yield return $"the sliding-window{place} has room for fewer than {LeastSlidingWindow} requests, "
                    + "so its estimate refuses clients that stay below the limit; use sliding-log, which is exact.";
            }
        }
    }
}
