using System.Globalization;
using System.Text;
using Spectre.Console;
using Throttle.Core.Time;

namespace Throttle.Cli;

/// <summary>Tables and numbers in the common format of all commands.</summary>
internal static class Tables
{
    /// <summary>A table with these headings; one that begins with <c>&gt;</c> is for numbers, to the right.</summary>
    public static Table Create(params ReadOnlySpan<string> headings)
    {
        var table = new Table().Border(TableBorder.Simple).BorderColor(Color.Grey);
        foreach (var heading in headings)
        {
            var isNumber = heading.StartsWith('>');
            var column = new TableColumn(new Text(isNumber ? heading[1..] : heading, new Style(decoration: Decoration.Bold)));
            table.AddColumn(isNumber ? column.RightAligned().NoWrap() : column);
        }

        return table;
    }

    /// <summary>Text as it is; what cannot be printed is written as <c>?</c>.</summary>
    public static Text Text(string text, Style? style = null) => new(Printable(text), style);

    /// <summary>The text with <c>?</c> for control and format characters, so that recorded traffic cannot drive the terminal.</summary>
    public static string Printable(string text)
    {
        if (!text.Any(c => Core.ShownText.IsHidden(c) || char.IsSurrogate(c)))
        {
            return text;
        }

        var shown = new StringBuilder(text.Length);
        foreach (var rune in text.EnumerateRunes())
        {
            shown.Append(Core.ShownText.IsHidden(rune.Value) ? new Rune('?') : rune);
        }

        return shown.ToString();
    }

    /// <summary><c>1,234,567</c></summary>
    public static string Number(Int128 number) => number.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Seconds since 1970 as date and time in UTC: <c>2026-01-01 00:00:00</c></summary>
    public static string Instant(decimal seconds) => Ticks.ToInstant((long)(seconds * Ticks.PerSecond) + Ticks.UnixEpoch)
        .ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Seconds with three digits, rounded up so that a caller who waits that long is never early: <c>9610 s</c>, <c>0.0334 s</c>, <c>1.5 s</c>.</summary>
    public static string Seconds(decimal seconds)
    {
        var unit = 1m;
        var whole = Math.Abs(seconds);
        while (whole / unit >= 1000)
        {
            unit *= 10;
        }

        while (whole > 0 && whole / unit < 100)
        {
            unit /= 10;
        }

        return (decimal.Ceiling(seconds / unit) * unit).ToString("0.#############", CultureInfo.InvariantCulture) + " s";
    }

    /// <summary>A share in percent with one decimal. Only exactly 0 and 100 are shown as such. A dash for no share.</summary>
    public static string Percent(long part, long whole)
    {
        if (whole == 0)
        {
            return "-";
        }

        var percent = decimal.Round(100m * part / whole, 1, MidpointRounding.AwayFromZero);
        percent = part > 0 && percent == 0 ? 0.1m : part < whole && percent == 100 ? 99.9m : percent;
        return percent.ToString("0.0", CultureInfo.InvariantCulture) + " %";
    }

    /// <summary>One of a thing, or several: <c>1 line</c>, <c>2 lines</c>.</summary>
    public static string Count(long count, string one, string? several = null) =>
        $"{Number(count)} {(count == 1 ? one : several ?? one + "s")}";
}
