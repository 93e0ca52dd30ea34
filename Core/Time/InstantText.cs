using System.Globalization;
using System.Text.RegularExpressions;

namespace Throttle.Core.Time;

/// <summary>
/// Reads instants in ISO 8601, and as databases and people write them: <c>2026-01-01T18:00:00Z</c>, <c>2026-01-01 19:00 +01</c>.
/// </summary>
internal static partial class InstantText
{
    /// <summary>Reads an instant that names its offset.</summary>
    public static bool TryParse(string text, out DateTimeOffset instant) => TryParse(text, DateTimeStyles.None, out instant);

    /// <summary>Reads an instant, and returns it in UTC. Digits beyond 100 ns are cut off.</summary>
    /// <param name="text">The text.</param>
    /// <param name="withoutOffset">The zone of a text that names none. With <see cref="DateTimeStyles.None"/>, it must name one.</param>
    /// <param name="instant">The instant.</param>
    public static bool TryParse(string text, DateTimeStyles withoutOffset, out DateTimeOffset instant)
    {
        instant = default;
        var match = Parts().Match(LeapSecond.Fold(text));
        var parts = match.Groups;
        var offset = parts["utc"].Success ? "Z" : parts["offset"].Value;
        if (!match.Success || (offset.Length == 0 && withoutOffset == DateTimeStyles.None))
        {
            return false;
        }

        var iso = $"{parts["date"]}T{parts["time"]}.{parts["fraction"]}".TrimEnd('.') + offset;
        return DateTimeOffset.TryParse(iso, CultureInfo.InvariantCulture, withoutOffset | DateTimeStyles.AdjustToUniversal, out instant);
    }

    [GeneratedRegex(
        "^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[Tt ](?<time>[0-9]{2}(:[0-9]{2}){1,2})((?<=:..:..)[.,](?<fraction>[0-9]{0,7})[0-9]{0,9})?"
        + @"( ?((?<utc>[Zz]|UTC|GMT)|(?<offset>[+-][0-9]{1,2}(:?[0-9]{2})?)))?\z",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Parts();
}
