using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Throttle.Core.Time;

/// <summary>
/// Durations as text: a number and a unit, <c>us</c>, <c>ms</c>, <c>s</c>, <c>m</c>, <c>h</c>, <c>d</c> or <c>w</c>. Examples:
/// <c>250ms</c>, <c>1.5s</c>, <c>7d</c>. A <c>0</c> needs no unit. Durations are exact to one tick of 100 ns; texts that would need
/// rounding are refused.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Durations
{
    private static readonly (string Unit, long Ticks)[] Units =
    [
        ("us", TimeSpan.TicksPerMicrosecond),
        ("µs", TimeSpan.TicksPerMicrosecond),
        ("ms", TimeSpan.TicksPerMillisecond),
        ("s", TimeSpan.TicksPerSecond),
        ("m", TimeSpan.TicksPerMinute),
        ("h", TimeSpan.TicksPerHour),
        ("d", TimeSpan.TicksPerDay),
        ("w", 7 * TimeSpan.TicksPerDay),
    ];

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The text, such as <c>250ms</c>.</param>
    /// <param name="minTicks">The shortest accepted duration in ticks, inclusive.</param>
    /// <param name="maxTicks">The longest accepted duration in ticks, inclusive.</param>
    /// <exception cref="FormatException">
    /// The text is not a duration, or out of range; the message names the value and the range.
    /// </exception>
    public static long Parse(string text, long minTicks = 0, long maxTicks = Ticks.Never) =>
        TryParse(text, out var ticks, out var error, minTicks, maxTicks) ? ticks : throw new FormatException(error);

    /// <summary>The same as <see cref="Parse"/>, with the error as text.</summary>
    public static bool TryParse(
        string? text, out long ticks, [NotNullWhen(false)] out string? error, long minTicks = 0, long maxTicks = Ticks.Never)
    {
        if (!TryParseExact(text, out ticks, out var isRange))
        {
            error = isRange
                ? $"'{text}' is out of range; use {Range(minTicks, maxTicks)}."
                : $"'{ShownText.Of(text)}' is not a duration; write a number with a unit "
                + "(us, ms, s, m, h, d, w), exact to 0.1us, such as 250ms or 10s.";
            return false;
        }

        if (ticks < minTicks || ticks > maxTicks)
        {
            error = $"'{text}' is out of range; use {Range(minTicks, maxTicks)}.";
            ticks = 0;
            return false;
        }

        error = null;
        return true;
    }

    /// <summary>
    /// Returns a duration with the largest unit, up to days, that needs no decimals: <c>90s</c>, <c>1500ms</c>, <c>7d</c>; below 1 µs
    /// <c>0.1us</c>.
    /// </summary>
    /// <param name="ticks">The ticks, 0 or more.</param>
    public static string Format(long ticks)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(ticks);
        if (ticks == 0)
        {
            return "0s";
        }

        for (var i = Units.Length - 2; i >= 0; i--)
        {
            if (ticks % Units[i].Ticks == 0)
            {
                var unit = i <= 1 ? Units[0].Unit : Units[i].Unit;
                return string.Create(CultureInfo.InvariantCulture, $"{ticks / Units[i].Ticks}{unit}");
            }
        }

        var (micros, tenths) = Math.DivRem(ticks, TimeSpan.TicksPerMicrosecond);
        return string.Create(CultureInfo.InvariantCulture, $"{micros}.{tenths}us");
    }

    /// <summary>Returns a wait for people, rounded up: to microseconds below 1 ms, to milliseconds below 10 s, and otherwise to seconds.</summary>
    internal static string FormatWait(long ticks)
    {
        var step = ticks < TimeSpan.TicksPerMillisecond ? TimeSpan.TicksPerMicrosecond
            : ticks < 10 * TimeSpan.TicksPerSecond ? TimeSpan.TicksPerMillisecond
            : TimeSpan.TicksPerSecond;
        return Format(Ticks.Add(ticks, step - 1) / step * step);
    }

    /// <summary>Writes a duration in a unit of which there are about ten or more, rounded up.</summary>
    internal static string Shorten(long ticks)
    {
        ReadOnlySpan<long> units = [TimeSpan.TicksPerHour, TimeSpan.TicksPerMinute, TimeSpan.TicksPerSecond, TimeSpan.TicksPerMillisecond];
        var place = 0;
        while (place < units.Length - 1 && ticks <= 10 * units[place])
        {
            place++;
        }

        var unit = units[place];
        return ticks > Ticks.Never - unit ? Format(ticks) : Format((ticks + unit - 1) / unit * unit);
    }

    private static string Range(long minTicks, long maxTicks) =>
        maxTicks == Ticks.Never ? $"{Format(minTicks)} to 10675199d" : $"{Format(minTicks)} to {Format(maxTicks)}";

    /// <summary>
    /// Reads a number and a unit without rounding. <paramref name="isRange"/> means that the text is valid, but the duration is too long
    /// for 64 bits.
    /// </summary>
    private static bool TryParseExact(string? text, out long ticks, out bool isRange)
    {
        if (text is "0")
        {
            (ticks, isRange) = (0, false);
            return true;
        }

        return UnitText.TryParse(text, Units, Ticks.Never, out ticks, out isRange);
    }
}
