using System.Text.RegularExpressions;

namespace Throttle.Core.Time;

/// <summary>Ticks have no leap seconds. A time in one counts as the last instant of its minute, so it keeps its day and its order.</summary>
internal static partial class LeapSecond
{
    /// <summary>Returns a written time with the last tick of second 59 in place of second 60.</summary>
    public static string Fold(string time) => time.Contains("60", StringComparison.Ordinal) ? Sixty().Replace(time, "59.9999999") : time;

    /// <summary>Time zones differ by quarters of an hour, so a local time has the leap second at the end of any quarter.</summary>
    [GeneratedRegex("(?<=(?<![0-9])[0-9]{1,2}:(14|29|44|59):|[T ][0-9]{2}(14|29|44|59))60([.,][0-9]+)?(?![0-9:])", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Sixty();
}
