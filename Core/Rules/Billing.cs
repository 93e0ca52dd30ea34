using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>The billing day of a rule. All its monthly limits share it: those of its plans, and those of its overrides.</summary>
internal static class Billing
{
    /// <summary>Returns a limit of the rule that names the attributes; null if the rule has no billing day.</summary>
    public static FixedWindowSpec? Of(Rule rule) => MonthsOf(rule).FirstOrDefault(month => month.BillingDayBy is not null);

    /// <summary>Reports plans whose months differ, because a change between them would start another period.</summary>
    public static void Check(Rule rule, Action<string, string> add)
    {
        if (Of(rule) is { } billed && !MonthsOf(rule).All(month => IsAlike(month, billed)))
        {
            add("limit", "the monthly limits differ in billing-day-by or time-zone-by; give all of them the same");
        }
    }

    /// <summary>Whether the limit of an override names no attributes, or those of its rule.</summary>
    public static bool Fits(LimiterSpec limit, Rule rule) =>
        limit is not FixedWindowSpec { BillingDayBy: not null } own || (Of(rule) is { } billed && IsAlike(own, billed));

    /// <summary>Gives the monthly limit of an override the billing day of its rule.</summary>
    public static LimiterSpec Inherit(LimiterSpec limit, Rule rule) =>
        limit is FixedWindowSpec { Calendar: CalendarUnit.Month, BillingDayBy: null } own && Of(rule) is { } billed
            ? billed with { Limit = own.Limit, Lockout = own.Lockout, TimeZone = own.TimeZone }
            : limit;

    /// <summary>Reads the cycle that a request names. An empty value counts as missing.</summary>
    /// <exception cref="ArgumentException">The day or the time zone is invalid.</exception>
    public static BillingCycle Read(string ruleId, FixedWindowSpec billed, in Attributes attributes)
    {
        var (day, zone) = (0L, (TimeZoneInfo?)null);
        if (attributes.Find(billed.BillingDayBy!) is { Length: > 0 } text
            && !(WholeNumbers.TryParse(text, out day) && day is >= 1 and <= BillingCycle.LastDay))
        {
            throw new ArgumentException(
                $"Rule '{ruleId}': the billing day '{billed.BillingDayBy}' is '{ShownText.Of(text)}'; use 1 to {BillingCycle.LastDay}.", nameof(attributes));
        }

        if (billed.TimeZoneBy is { } by && attributes.Find(by) is { Length: > 0 } name)
        {
            zone = BillingCycle.FindZone(name) ?? throw new ArgumentException(
                $"Rule '{ruleId}': the time zone '{by}' is '{ShownText.Of(name)}'; {FixedWindowSpec.ZoneAdvice()}.", nameof(attributes));
        }

        return new((int)day, zone);
    }

    private static IEnumerable<FixedWindowSpec> MonthsOf(Rule rule) => rule.AllLimits.OfType<FixedWindowSpec>().Where(limit => limit.Calendar == CalendarUnit.Month);

    private static bool IsAlike(FixedWindowSpec one, FixedWindowSpec other) => (one.BillingDayBy, one.TimeZoneBy) == (other.BillingDayBy, other.TimeZoneBy);
}
