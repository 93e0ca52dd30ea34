using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Throttle.Core.Time;
using Throttle.Server.Clocks;

namespace Throttle.Server.Replay;

/// <summary>Instants as servers record them.</summary>
internal static partial class RecordedTime
{
    /// <summary>The forms that are read.</summary>
    public const string Forms = "17/May/2015:10:05:03 +0000, 2015-05-17T10:05:03.25Z, or seconds, milliseconds, microseconds or nanoseconds since 1970";

    private const decimal MaxSeconds = 100_000_000_000;
    private const int StepsBelowSeconds = 3;
    private const int MaxLength = 64;

    // 03/04/2026 is missing on purpose: it is March in one country and April in another.
    private static readonly string[] Dates = ["d/MMM/yyyy", "yyyy-M-d", "yyyy/M/d", "d.M.yyyy", "d-MMM-yyyy", "d MMM yyyy", "ddd, d MMM yyyy", "MMM d, yyyy", "yyyyMMdd"];
    private static readonly string[] Clocks = ["H:mm:ss", "H:mm", "HHmmss", "h:mm:sstt", "h:mmtt"];

    /// <summary>The instant in ticks, UTC. A number is in the largest unit that puts it before the year 5138.</summary>
    public static bool TryParse(string text, out long at) =>
        (!IsCompact(text) && TryParseNumber(text, out at)) || TryParseText(text, out at);

    /// <summary>Reads a date with a time of day. Without a zone, it is UTC.</summary>
    public static bool TryParseText(string text, out long at)
    {
        var utf8 = Encoding.UTF8.GetBytes(text);
        return LogTime.TryParse(utf8, out at) || IsoTime.TryParse(utf8, out at)
            || (text.Length <= MaxLength && Parts().Match(LeapSecond.Fold(IsCompact(text) ? text.Insert(8, "T") : text.Trim())) is { Success: true } parts
                && TryJoin(parts.Groups, out at));
    }

    /// <summary>Whether the text is a time of day, whose date is in another field.</summary>
    public static bool IsTimeOfDay(string text) => text is [_, ':', ..] or [_, _, ':', ..];

    /// <summary>Whether the text is like 20260304080001. As milliseconds, that would be in the year 2612.</summary>
    private static bool IsCompact(string text) => text is { Length: 14 } and ['2', '0', ..] && !text.AsSpan().ContainsAnyExceptInRange('0', '9');

    private static bool TryJoin(GroupCollection parts, out long at)
    {
        at = 0;
        if (!DateOnly.TryParseExact(parts["date"].ValueSpan, Dates, CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
            || !TimeOnly.TryParseExact(parts["clock"].Value + parts["half"].Value, Clocks, CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock))
        {
            return false;
        }

        var offset = ((Number(parts["hours"].Value) * 60) + Number(parts["minutes"].Value)) * TimeSpan.TicksPerMinute;
        at = date.ToDateTime(clock).Ticks + Number(parts["fraction"].Value.PadRight(7, '0')) + (parts["sign"].Value is "-" ? offset : -offset);
        return at is >= 0 and <= Ticks.MaxInstant;

        static long Number(string digits) => digits.Length == 0 ? 0 : long.Parse(digits, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        @"^(?<date>.{8,16}?)([T :]|, | @ )(?<clock>[0-9]{1,2}(:[0-9]{2}){1,2}|[0-9]{6})([.,](?<fraction>[0-9]{1,7})[0-9]*)?(\s?(?<half>[AP]M))?"
        + " ?(Z|UTC|GMT)?((?<sign>[+-])(?<hours>[01][0-9]):?(?<minutes>[0-5][0-9])?( [A-Z]{3,5})?)?$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Parts();

    private static bool TryParseNumber(string text, out long at)
    {
        at = 0;
        if (!decimal.TryParse(text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var number))
        {
            return false;
        }

        for (var steps = 0; number >= MaxSeconds && steps < StepsBelowSeconds; steps++)
        {
            number /= 1000;
        }

        if (number >= MaxSeconds)
        {
            return false;
        }

        at = (long)decimal.Floor(number * Ticks.PerSecond) + Ticks.UnixEpoch;
        return true;
    }
}
