using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Throttle.Core.Time;

namespace Throttle.Server.Clocks;

/// <summary>The time at which a virtual clock starts.</summary>
/// <param name="Instant">The instant, in UTC.</param>
public sealed record ClockStart(DateTimeOffset Instant)
{
    /// <summary>Reads an ISO time, a date, or decimal seconds since 1970.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out ClockStart? start)
    {
        if (InstantText.TryParse(text, DateTimeStyles.AssumeUniversal, out var instant))
        {
            start = new(instant);
            return true;
        }

        var isDate = DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date);
        long at = 0;
        var isRead = isDate || DecimalSeconds.TryParse(Encoding.UTF8.GetBytes(text), out at);
        at = isDate ? date.DayNumber * TimeSpan.TicksPerDay : at;
        start = isRead ? new ClockStart(new DateTimeOffset(at, TimeSpan.Zero)) : null;
        return isRead;
    }
}
