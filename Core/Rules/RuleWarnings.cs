using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>Finds valid rules that most likely do not do what their author wants.</summary>
internal static class RuleWarnings
{
    /// <summary>Returns one text for each doubt.</summary>
    public static IEnumerable<string> Of(IReadOnlyList<Rule> rules) =>
    [
        .. RuleNames.Warnings(rules),
        .. CountedRules.Warnings(rules),
        .. from rule in rules
           let lockout = LockoutAfterCrash(rule)
           where lockout is not null
           select $"Rule '{rule.Id}': {lockout}",
    ];

    /// <summary>Describes the effect of a crash on a long limit in memory that fails closed; null for any other rule.</summary>
    public static string? LockoutAfterCrash(Rule rule)
    {
        var longLimits = rule.AllLimits.Where(limit => limit is not QueueSpec && limit.RefillTicks > TimeSpan.TicksPerMinute).ToList();
        if (longLimits.Count == 0 || !rule.PresumesUse())
        {
            return null;
        }

        var lasting = longLimits.Max(limit => limit.LongestUseTicks);
        var remedy = rule.Limit is SpacingSpec ? "durability: persisted" : "durability: persisted, or on-error: allow";
        return $"after a crash, this limit in memory presumes even new keys used for up to {Durations.Format(lasting)}; use {remedy}.";
    }
}
