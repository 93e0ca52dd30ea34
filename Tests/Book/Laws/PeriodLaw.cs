using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Laws;

/// <summary>Compares each answer of a calendar window with the grants since its period began.</summary>
internal static class PeriodLaw
{
    public static void Check(HistoryRun run, Subscriber subscriber, Decision answer)
    {
        if (answer.Rule?.Limit is not FixedWindowSpec { Calendar: not null } window || run.MayScaleUse)
        {
            return;
        }

        var start = StartOf(window, subscriber, answer.At);
        var since = $"since {History.Format(start)}";
        var all = run.Grants.FindAll(grant => grant.Subscriber.Key == subscriber.Key);
        var recent = all.FindAll(grant => grant.Decision.At >= start);
        var own = recent.FindAll(grant => window.Equals(grant.Payer));
        var excess = all.Where(grant => grant.Excess.At >= start).Sum(grant => grant.Excess.Permits);
        var granted = recent.Sum(grant => grant.Request.Cost) + excess;
        var refunded = own.Sum(grant => grant.Refunded);
        var counted = answer.Limit - answer.Remaining;
        if (counted > granted)
        {
            run.Report(Law.Periods, $"the window counts {counted}, but only {granted} were granted {since}");
        }
        else if (counted > granted - refunded)
        {
            run.Report(Law.Refunds, $"the window counts {counted}, but {granted} were granted and {refunded} refunded {since}");
        }

        var kept = own.Sum(grant => grant.Request.Cost - grant.Released) - refunded;
        if (kept > window.Limit && !run.MayDropUse)
        {
            run.Report(Law.Periods, $"the window of {window.Limit} has granted {kept} {since}");
        }
        else if (counted < Math.Min(kept, answer.Limit) && !run.MayDropUse)
        {
            run.Report(Law.Refunds, $"the window counts {counted}, but {kept} of its own grants {since} have not come back");
        }
    }

    /// <summary>Returns the start of the calendar period that contains an instant.</summary>
    public static DateTimeOffset StartOf(FixedWindowSpec window, Subscriber subscriber, DateTimeOffset instant)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(window.TimeZone);
        var local = TimeZoneInfo.ConvertTime(instant, zone);
        if (window.Calendar == CalendarUnit.Hour)
        {
            return local.AddTicks(-(local.Ticks % TimeSpan.TicksPerHour));
        }

        var day = local.Date;
        while (!IsFirstDay(window, subscriber, day))
        {
            day = day.AddDays(-1);
        }

        return new(day, zone.GetUtcOffset(day));
    }

    private static bool IsFirstDay(FixedWindowSpec window, Subscriber subscriber, DateTime day) => window.Calendar switch
    {
        CalendarUnit.Week => day.DayOfWeek == window.WeekStart,
        CalendarUnit.Month when window.BillingDayBy is null => day.Day == 1,
        CalendarUnit.Month => day.Day == Math.Min(subscriber.BillingDay, DateTime.DaysInMonth(day.Year, day.Month)),
        CalendarUnit.Year => day.DayOfYear == 1,
        _ => true,
    };
}
