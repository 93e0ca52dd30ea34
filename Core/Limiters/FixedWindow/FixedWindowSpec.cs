using System.ComponentModel;
using Throttle.Core.Fields;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// <c>fixed-window</c>: limits the permits in each window. Windows are aligned to the Unix epoch or to the calendar, or start when they are
/// first used.
/// </summary>
/// <param name="Limit">The permits in a window, 1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="WindowTicks">The length of a window in ticks, 1 µs to 400 days; 0 when <paramref name="Calendar"/> is given.</param>
/// <param name="Calendar">The calendar unit, or null for windows of a fixed length.</param>
/// <param name="TimeZone">The IANA time zone of calendar windows; UTC by default.</param>
/// <param name="WeekStart">The first day of calendar weeks; Monday by default (ISO 8601).</param>
public sealed record FixedWindowSpec(
    long Limit,
    long WindowTicks,
    CalendarUnit? Calendar = null,
    string TimeZone = "UTC",
    DayOfWeek WeekStart = DayOfWeek.Monday) : LimiterSpec
{
    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<FixedWindowSpec> Definition { get; } = new(
        "fixed-window",
        "So many permits in each window; the windows are aligned to the clock or to the calendar, or start with their first use.",
        [FixedWindow.StateKind, BillingWindow.StateKind, KeyLockout.StateKind],
        new(
            new(1, 0),
            new Field<FixedWindowSpec, long>("limit", Kinds.Permits, s => s.Limit, (s, v) => s with { Limit = v }, "Permits a window.") { IsRequired = true },
            new Field<FixedWindowSpec, long>(
                "window",
                new DurationKind(Limits.MinPeriodTicks, Limits.MaxPeriodTicks) { ZeroIsNone = true },
                s => s.WindowTicks,
                (s, v) => s with { WindowTicks = v },
                "The length of a window; give this or calendar.")
            {
                AppliesTo = s => s.Calendar is null,
                Otherwise = "does not go with calendar; use one of them",
            },
            new Field<FixedWindowSpec, CalendarUnit?>(
                "calendar", new OptionalKind<CalendarUnit>(new WordKind<CalendarUnit>()), s => s.Calendar, (s, v) => s with { Calendar = v }, "The calendar unit that each window spans; give this or window."),
            new Field<FixedWindowSpec, string?>(
                "time-zone", new TextKind("time zone", "Europe/Berlin", ZoneFault), s => s.TimeZone, (s, v) => s with { TimeZone = v! }, "The IANA time zone of calendar windows.")
            {
                AppliesTo = s => s.Calendar is not null,
                Otherwise = "goes with calendar, not with window",
            },
            new Field<FixedWindowSpec, DayOfWeek>("week-start", new WordKind<DayOfWeek>(), s => s.WeekStart, (s, v) => s with { WeekStart = v }, "The first day of calendar weeks.")
            {
                AppliesTo = s => s.Calendar is not null,
                Otherwise = "goes with calendar, not with window",
            },
            new Field<FixedWindowSpec, WindowAnchor>("anchor", new WordKind<WindowAnchor>(), s => s.Anchor, (s, v) => s with { Anchor = v }, "Where windows of a fixed length start.")
            {
                AppliesTo = s => s.Calendar is null,
                Otherwise = "goes with window, not with calendar",
            },
            new Field<FixedWindowSpec, string?>(
                "billing-day-by", new TextKind("attribute", "billing_day", AttributeName.FaultOf), s => s.BillingDayBy, (s, v) => s with { BillingDayBy = v }, "The attribute with the day, 1 to 31, on which the month of a key starts.")
            {
                AppliesTo = s => s.Calendar == CalendarUnit.Month,
                Otherwise = "goes with calendar: month",
                IsExtension = true,
            },
            new Field<FixedWindowSpec, string?>(
                "time-zone-by", new TextKind("attribute", "time_zone", AttributeName.FaultOf), s => s.TimeZoneBy, (s, v) => s with { TimeZoneBy = v }, "The attribute with the IANA time zone of the billing day; time-zone is its default.")
            {
                AppliesTo = s => s.BillingDayBy is not null,
                Otherwise = "goes with billing-day-by",
                IsExtension = true,
            },
            KeyLockout.FieldOf<FixedWindowSpec>())
        {
            Completes = Complete,
        });

    /// <summary>Where windows of a fixed length start; the epoch by default. It does not apply to calendar windows.</summary>
    public WindowAnchor Anchor { get; init; }

    /// <summary>
    /// The attribute with the day, 1 to 31, on which the month of a key starts; null for the 1st. Only for <see cref="CalendarUnit.Month"/>. In
    /// a shorter month it is the last day. A running period keeps its end, whichever day later requests name.
    /// </summary>
    public string? BillingDayBy { get; init; }

    /// <summary>The attribute with the IANA time zone of the billing day; null to use <see cref="TimeZone"/> for all keys.</summary>
    public string? TimeZoneBy { get; init; }

    /// <summary>The values of these attributes in one request. They are not part of the numbers, so they are neither compared nor stored.</summary>
    internal BillingCycle Cycle { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override bool CanPrefetch => !HasLockout && IsSlowEnough(RefillTicks) && (Calendar is not null || Anchor == WindowAnchor.Epoch);

    /// <inheritdoc/>
    public override long RefillTicks => AtLeastLockout(Calendar switch
    {
        null => Math.Max(0, WindowTicks),
        CalendarUnit.Minute => TimeSpan.TicksPerMinute,
        CalendarUnit.Hour => TimeSpan.TicksPerHour,
        CalendarUnit.Day => LongestOf(1),
        CalendarUnit.Week => LongestOf(7),
        CalendarUnit.Month => LongestOf(31),
        _ => LongestOf(366),
    });

    /// <inheritdoc/>
    /// <remarks>Calendar units have their usual length. Months and years have none, because their lengths differ too much.</remarks>
    public override Quota Quota => new(Limit, Calendar switch
    {
        null => WindowTicks,
        CalendarUnit.Minute => Ticks.PerSecond * 60,
        CalendarUnit.Hour => Ticks.PerSecond * 3_600,
        CalendarUnit.Day => Ticks.PerDay,
        CalendarUnit.Week => 7 * Ticks.PerDay,
        _ => 0,
    });

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) =>
        Calendar is not { } unit ? VisitWithLockout(visitor, new FixedWindow(Limit, WindowTicks, Anchor))
        : BillingDayBy is null ? VisitWithLockout(visitor, new FixedWindow(Limit, unit, FindZone(), WeekStart))
        : VisitWithLockout(visitor, new BillingWindow(Limit, FindZone(), Cycle));

    /// <summary>Whether the numbers are equal.</summary>
    public bool Equals(FixedWindowSpec? other) => other is not null && Lockout == other.Lockout
        && (Limit, WindowTicks, Calendar, TimeZone, WeekStart, Anchor, BillingDayBy, TimeZoneBy)
            == (other.Limit, other.WindowTicks, other.Calendar, other.TimeZone, other.WeekStart, other.Anchor, other.BillingDayBy, other.TimeZoneBy);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Limit, WindowTicks, Calendar, TimeZone, WeekStart, Anchor, BillingDayBy, TimeZoneBy);

    /// <summary>Finds the time zone. A limit from another machine may have one that this machine does not know.</summary>
    private TimeZoneInfo FindZone() => TimeZone is not null && TimeZoneInfo.TryFindSystemTimeZoneById(TimeZone, out var zone)
        ? zone
        : throw new ArgumentOutOfRangeException(nameof(TimeZone), $"The time zone {ZoneFault(TimeZone ?? "")}.");

    // An hour longer when clocks go back.
    private static long LongestOf(int days) => (days * TimeSpan.TicksPerDay) + TimeSpan.TicksPerHour;

    private static FixedWindowSpec Complete(MapReader from, FixedWindowSpec spec)
    {
        if (!from.Has("window") && spec.Calendar is null)
        {
            from.Missing("window", "use a duration such as 1m, or calendar: day");
        }

        // A window of length 0 next to a calendar is a fault, which would not be noticed later.
        if (spec is { WindowTicks: 0, Calendar: not null } && from.Find("window") is not null)
        {
            from.Fault("window", "'window' does not go with calendar; use one of them.");
        }

        return spec;
    }

    /// <summary>Checks the name of a time zone. Windows names are refused, because not every system knows them.</summary>
    internal static string? ZoneFault(string name)
    {
        var isKnown = name.Length > 0
            && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
            && zone.HasIanaId
            && (string.Equals(name, "UTC", StringComparison.Ordinal) || !TimeZoneInfo.TryConvertWindowsIdToIanaId(name, out _));
        return isKnown ? null
            : $"is '{ShownText.Of(name)}', which this machine does not know; {ZoneAdvice()}";
    }

    /// <summary>Whether the message of invalid rules names a time zone that this machine does not know.</summary>
    internal static bool IsZoneFault(string message) => message.Contains(ZoneAdvice(), StringComparison.Ordinal);

    /// <summary>Says how to mend an unknown time zone. Small images, such as Alpine's, know none but UTC.</summary>
    internal static string ZoneAdvice() => TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _)
        ? "use an IANA name such as UTC or Europe/Berlin"
        : "install the package tzdata, which has the time zones, or use UTC";
}
