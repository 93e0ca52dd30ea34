using System.Collections.Concurrent;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The periods that a <see cref="UseLog"/> keeps apart: those of the calendar of its quota.</summary>
internal sealed class UseCalendar
{
    // Bounded by the time zones of the machine.
    private static readonly ConcurrentDictionary<(string Zone, DayOfWeek WeekStart), UseCalendar> All = new();

    private readonly CalendarGrid[] _grids;

    private UseCalendar(string zoneId, DayOfWeek weekStart)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(zoneId);
        CalendarUnit[] units = [CalendarUnit.Hour, CalendarUnit.Day, CalendarUnit.Week, CalendarUnit.Month, CalendarUnit.Year];
        _grids = Array.ConvertAll(units, unit => new CalendarGrid(unit, zone, weekStart));
    }

    public static UseCalendar Of(LimiterSpec limit)
    {
        var name = limit is FixedWindowSpec { Calendar: not null } window ? (window.TimeZone, window.WeekStart) : ("UTC", DayOfWeek.Monday);
        return All.GetOrAdd(name, static name => new(name.Zone, name.WeekStart));
    }

    /// <summary>Whether the present hour, day, week, month or year has begun between two instants.</summary>
    public bool Separates(long one, long other, long now)
    {
        foreach (var grid in _grids)
        {
            var start = grid.At(now).Start;
            if (one < start != other < start)
            {
                return true;
            }
        }

        return false;
    }
}
