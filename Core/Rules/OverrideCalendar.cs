using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>Gives the calendar window of an override the time zone and the week start of its rule.</summary>
/// <remarks>
/// A limit does not record which fields were left out. So <c>UTC</c>, the default, stands for the rule's zone, and an override that
/// asks for UTC has that zone's other name. Every release can read both.
/// </remarks>
internal static class OverrideCalendar
{
    private const string DefaultZone = "UTC";
    private const string ExplicitUtc = "Etc/UTC";

    /// <summary>Returns the limit as it applies under a rule. A window that has a zone of its own inherits nothing.</summary>
    public static LimiterSpec Inherit(LimiterSpec limit, Rule rule)
    {
        if (limit is not FixedWindowSpec { Calendar: { } unit, TimeZone: DefaultZone } own || FindSource(rule, unit) is not { } source)
        {
            return limit;
        }

        var inheritsWeekStart = own is { Calendar: CalendarUnit.Week, WeekStart: DayOfWeek.Monday };
        return own with { TimeZone = source.TimeZone, WeekStart = inheritsWeekStart ? source.WeekStart : own.WeekStart };
    }

    /// <summary>Names a zone if the text of a limit spells out a default that <see cref="Inherit"/> would replace.</summary>
    public static LimiterSpec KeepExplicit(LimiterSpec limit, MapReader text, Rule? rule)
    {
        if (limit is not FixedWindowSpec { Calendar: not null, TimeZone: DefaultZone } own)
        {
            return limit;
        }

        if (text.Has("time-zone"))
        {
            return WithOwnZone(own, DefaultZone);
        }

        var inherited = rule is null ? own : (FixedWindowSpec)Inherit(own, rule);
        return text.Has("week-start") && inherited.WeekStart != own.WeekStart ? WithOwnZone(own, inherited.TimeZone) : own;
    }

    private static FixedWindowSpec WithOwnZone(FixedWindowSpec window, string zone)
    {
        // A machine without tzdata knows only the default name.
        var needsOtherName = zone is DefaultZone && FixedWindowSpec.ZoneFault(ExplicitUtc) is null;
        return window with { TimeZone = needsOtherName ? ExplicitUtc : zone };
    }

    /// <summary>Returns the first window of the rule with this unit, or else the first that names a zone.</summary>
    private static FixedWindowSpec? FindSource(Rule rule, CalendarUnit unit)
    {
        var windows = rule.AllLimits.OfType<FixedWindowSpec>().ToList();
        return windows.Find(window => window.Calendar == unit) ?? windows.Find(window => window.TimeZone is not DefaultZone);
    }
}
