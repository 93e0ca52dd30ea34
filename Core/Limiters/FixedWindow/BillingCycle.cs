using System.Collections.Concurrent;

namespace Throttle.Core.Limiters;

/// <summary>When the months of one customer start.</summary>
/// <param name="Day">The day of the month, 1 to <see cref="LastDay"/>; 0 if it is unknown.</param>
/// <param name="Zone">The time zone of that day; null if it is unknown.</param>
internal readonly record struct BillingCycle(int Day, TimeZoneInfo? Zone)
{
    public const int LastDay = 31;

    private const int MaxZoneLength = 64;

    // Both are bounded by the days and by the time zones of the machine.
    private static readonly ConcurrentDictionary<string, TimeZoneInfo> Zones = new(StringComparer.Ordinal);
    private static readonly ConcurrentDictionary<(int Day, string Zone), CalendarGrid> Grids = new();

    // Buckets share a limiter by the identity of its spec.
    private static readonly RecentCache<(FixedWindowSpec Spec, int Day, string? Zone), FixedWindowSpec> Specs = new(20_000);

    /// <summary>Returns the time zone with exactly this IANA name; null if this machine knows none.</summary>
    public static TimeZoneInfo? FindZone(string name)
    {
        if (Zones.TryGetValue(name, out var zone))
        {
            return zone;
        }

        // The system takes the name for a path, and would remember each spelling of it.
        var isPlain = name.Length <= MaxZoneLength
            && name.Split('/').All(part => part.Length > 0 && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '+' or '-'));
        return isPlain && FixedWindowSpec.ZoneFault(name) is null
            && TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone) && string.Equals(zone.Id, name, StringComparison.Ordinal)
            ? Zones.GetOrAdd(name, zone)
            : null;
    }

    /// <summary>Fills in the unknown parts from another cycle.</summary>
    public BillingCycle Or(BillingCycle other) => new(Day > 0 ? Day : other.Day, Zone ?? other.Zone);

    /// <summary>Returns the month that contains an instant. The day must be known.</summary>
    public (long Start, long End) MonthAt(long instant, TimeZoneInfo defaultZone)
    {
        var zone = Zone ?? defaultZone;
        return Grids.GetOrAdd((Day, zone.Id), static (name, zone) => new(name.Day, zone), zone).At(instant);
    }

    /// <summary>Returns an equal limit that knows this cycle. Limits without a billing day are returned unchanged.</summary>
    public LimiterSpec ApplyTo(LimiterSpec limit) => limit is FixedWindowSpec { BillingDayBy: not null } monthly && (monthly.Cycle.Day, monthly.Cycle.Zone?.Id) != (Day, Zone?.Id)
        ? Specs.Find((monthly, Day, Zone?.Id)) ?? Specs.Add((monthly, Day, Zone?.Id), monthly with { Cycle = this })
        : limit;
}
