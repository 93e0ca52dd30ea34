using System.Collections.Concurrent;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The periods that a <see cref="UseLog"/> keeps apart: those of the calendar of its quota.</summary>
internal sealed class UseCalendar
{
    // Bounded by the time zones of the machine.
    private static readonly ConcurrentDictionary<string, UseCalendar> All = new();

    private readonly CalendarGrid _hours;
    private readonly CalendarGrid _days;
    private readonly CalendarGrid _years;
    private volatile long[]? _starts;

    private UseCalendar(TimeZoneInfo zone)
    {
        _hours = new(CalendarUnit.Hour, zone);
        _days = new(CalendarUnit.Day, zone);
        _years = new(CalendarUnit.Year, zone);
    }

    public static UseCalendar Of(LimiterSpec limit)
    {
        var zone = limit is FixedWindowSpec { Calendar: not null } window ? window.TimeZone : "UTC";
        return All.GetOrAdd(zone, static zone => new(TimeZoneInfo.FindSystemTimeZoneById(zone)));
    }

    /// <summary>Returns the instants at which a running calendar period can have started, that of the hour first.</summary>
    public ReadOnlySpan<long> StartsAt(long now)
    {
        var hour = _hours.At(now).Start;
        if (_starts is { } known && known[0] == hour)
        {
            return known;
        }

        // The year of another time zone starts within the first day. Weeks, months and billing months start with one of the last 31 days.
        var year = _years.At(now).Start;
        List<long> starts = [hour, year, year + Ticks.PerDay, _days.At(now).Start];
        for (var day = 1; day < BillingCycle.LastDay && starts[^1] > 0; day++)
        {
            starts.Add(_days.At(starts[^1] - 1).Start);
        }

        var all = starts.ToArray();
        _starts = all;
        return all;
    }
}
