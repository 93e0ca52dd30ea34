using System.Text.RegularExpressions;

namespace Throttle.Core.Time;

/// <summary>Ticks have no leap seconds. A time in one counts as the last instant of its minute, so it keeps its day and its order.</summary>
internal static partial class LeapSecond
{
    /// <summary>Returns a written time with the last tick of second 59 in place of second 60.</summary>
    public static string Fold(string time) => time.Contains("60", StringComparison.Ordinal) ? Sixty().Replace(time, "59.9999999") : time;

    /// <summary>Returns a written time with second 59 in place of second 60, for a format without fractions.</summary>
    /// <param name="time">The written time.</param>
    /// <param name="fraction">The time to add after parsing; zero without a leap second.</param>
    public static string Fold(string time, out TimeSpan fraction)
    {
        var folded = Sixty().Replace(time, "59");
        fraction = TimeSpan.FromTicks(folded == time ? 0 : Ticks.PerSecond - 1);
        return folded;
    }

    /// <summary>Time zones differ by quarters of an hour, so a local time has the leap second at the end of any quarter.</summary>
    [GeneratedRegex(
        "(?<=(?<![0-9])[0-9]{1,2}:(14|29|44|59):|[T ][0-9]{2}(14|29|44|59))60([.,][0-9]+)?(?![0-9:])",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Sixty();
}
