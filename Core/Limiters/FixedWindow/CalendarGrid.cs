using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// Calendar windows in a time zone. If clocks go forward and a window would start in the gap, it starts at the first instant after the gap.
/// If clocks go back, a day starts at the first of its two midnights. Minutes and hours end at the change, so that no window is longer than
/// its unit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CalendarGrid : WindowGrid
{
    private readonly CalendarUnit _unit;
    private readonly TimeZoneInfo _zone;
    private readonly DayOfWeek _weekStart;
    private readonly int _monthStart = 1;

    // The latest window found, because nearly every call is about it and the calendar is slow. The pair is replaced as a whole.
    private volatile Tuple<long, long> _recent = Tuple.Create(0L, 0L);

    /// <summary>Creates the windows of one calendar unit.</summary>
    /// <param name="unit">The length of a window.</param>
    /// <param name="zone">The time zone.</param>
    /// <param name="weekStart">The first day of a week.</param>
    public CalendarGrid(CalendarUnit unit, TimeZoneInfo zone, DayOfWeek weekStart = DayOfWeek.Monday)
    {
        ArgumentNullException.ThrowIfNull(zone);
        (_unit, _zone, _weekStart) = (unit, zone, weekStart);
    }

    /// <summary>Creates months that start on a day from 1 to 31, or on the last day of a month that is shorter.</summary>
    internal CalendarGrid(int monthStart, TimeZoneInfo zone)
        : this(CalendarUnit.Month, zone) => _monthStart = monthStart;

    /// <inheritdoc/>
    public override (long Start, long End) At(long instant)
    {
        var recent = _recent;
        if (instant < recent.Item1 || instant >= recent.Item2)
        {
            var (start, end) = _unit is CalendarUnit.Minute or CalendarUnit.Hour ? ClockWindow(instant) : DateWindow(instant);
            _recent = recent = Tuple.Create(start, end);
        }

        return (recent.Item1, recent.Item2);
    }

    /// <summary>
    /// Finds a minute or an hour. It is computed from local time with the current offset, and ends at a change of the offset.
    /// </summary>
    private (long Start, long End) ClockWindow(long instant)
    {
        var unit = _unit == CalendarUnit.Minute ? TimeSpan.TicksPerMinute : TimeSpan.TicksPerHour;
        var offset = Offset(instant);
        var local = instant + offset;
        var start = Math.Max(0, local - Modulo(local, unit) - offset);
        var end = Math.Min(Ticks.MaxInstant + 1, local - Modulo(local, unit) - offset + unit);
        if (Offset(start) != offset)
        {
            start = Change(start, instant);
        }

        if (Offset(end - 1) != offset)
        {
            end = Change(instant, end - 1);
        }

        return (start, end > Ticks.MaxInstant ? Ticks.Never : end);
    }

    /// <summary>Finds a window of a day or more: from the first instant of one local date to the first instant of a later one.</summary>
    private (long Start, long End) DateWindow(long instant)
    {
        // Near a clock change, the local date of an instant can belong to the neighbouring window, but never to one further away.
        var date = Truncate(DateOnly.FromDateTime(new DateTime(Math.Clamp(instant + Offset(instant), 0, Ticks.MaxInstant))));
        if (instant < FirstInstant(date))
        {
            date = Step(date, -1);
        }
        else if (Step(date, 1) is var next && next > date && instant >= FirstInstant(next))
        {
            date = next;
        }

        // West of Greenwich, there is a window of a few hours before the first local midnight of the calendar.
        var start = FirstInstant(date);
        if (instant < start)
        {
            return (0, start);
        }

        var end = Step(date, 1);
        return (start, end > date ? FirstInstant(end) : Ticks.Never);
    }

    private DateOnly Truncate(DateOnly date) => _unit switch
    {
        CalendarUnit.Week => date.AddDays(-Math.Min(date.DayNumber, (date.DayOfWeek - _weekStart + 7) % 7)),
        CalendarUnit.Month => StartIn(date),
        CalendarUnit.Year => new DateOnly(date.Year, 1, 1),
        _ => date,
    };

    /// <summary>Returns the day on which a window starts in the month of a date. It may be later than the date.</summary>
    private DateOnly StartIn(DateOnly date) => new(date.Year, date.Month, Math.Min(_monthStart, DateTime.DaysInMonth(date.Year, date.Month)));

    /// <summary>Returns the start of the next or previous unit. At the ends of the calendar it returns the same date.</summary>
    private DateOnly Step(DateOnly date, int by)
    {
        var isEdge = by < 0 ? date.DayNumber < (_unit == CalendarUnit.Month ? 31 : 7) : date.Year == 9999;
        if (isEdge && !(by > 0 && StaysWithin(date)))
        {
            return date;
        }

        return _unit switch
        {
            CalendarUnit.Week => Truncate(date.AddDays(7 * by)),
            CalendarUnit.Month => StartIn(date.AddMonths(by)),
            CalendarUnit.Year => date.AddYears(by),
            _ => date.AddDays(by),
        };
    }

    private bool StaysWithin(DateOnly date) => _unit switch
    {
        CalendarUnit.Week => date.DayNumber + 7 <= DateOnly.MaxValue.DayNumber,
        CalendarUnit.Month => date.Month < 12,
        CalendarUnit.Year => false,
        _ => date < DateOnly.MaxValue,
    };

    /// <summary>Returns the first instant of a local date, in ticks.</summary>
    /// <remarks>
    /// It only uses the offsets at instants. <see cref="TimeZoneInfo.IsInvalidTime"/> is wrong for some historic changes at midnight.
    /// </remarks>
    private long FirstInstant(DateOnly date)
    {
        var midnight = date.ToDateTime(TimeOnly.MinValue).Ticks;
        var before = Math.Max(0, midnight - TimeSpan.TicksPerDay);
        var after = Math.Min(Ticks.MaxInstant, midnight + TimeSpan.TicksPerDay);
        var offset = Offset(before);
        if (Offset(midnight - offset) == offset)
        {
            return Math.Max(0, midnight - offset);
        }

        // The clocks change before midnight. So midnight has the later offset, or falls into the gap.
        return Math.Max(0, Math.Max(Change(before, after), midnight - Offset(after)));
    }

    private long Offset(long instant) =>
        _zone.GetUtcOffset(new DateTime(Math.Clamp(instant, 0, Ticks.MaxInstant), DateTimeKind.Utc)).Ticks;

    /// <summary>
    /// Returns the first instant after <paramref name="before"/> with the offset of <paramref name="after"/>. There is one change between
    /// them.
    /// </summary>
    private long Change(long before, long after)
    {
        var offset = Offset(after);
        while (after - before > 1)
        {
            var middle = before + ((after - before) / 2);
            (before, after) = Offset(middle) == offset ? (before, middle) : (middle, after);
        }

        return after;
    }

    private static long Modulo(long dividend, long divisor) => ((dividend % divisor) + divisor) % divisor;
}
