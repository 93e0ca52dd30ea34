using System.Globalization;

namespace Throttle.Server.Http;

/// <summary>A place in a list of dead letters. As text, the end of a key is the key itself, which callers may also pass.</summary>
/// <param name="Key">The key of the last listed item.</param>
/// <param name="FailedAt">The instant of that item in ticks, or <see cref="EndOfKey"/>.</param>
internal sealed record DeadLetterCursor(string Key, long FailedAt)
{
    /// <summary>The instant that is after all items of a key.</summary>
    public const long EndOfKey = long.MaxValue;

    private const string Mark = "failed-after";

    public static DeadLetterCursor Parse(string text)
    {
        if (text.Split('~', 3) is [Mark, var number, var key]
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var failedAt))
        {
            return new(key, failedAt);
        }

        return new(text, EndOfKey);
    }

    public override string ToString() => FailedAt == EndOfKey && !Key.StartsWith(Mark, StringComparison.Ordinal)
        ? Key
        : string.Create(CultureInfo.InvariantCulture, $"{Mark}~{FailedAt}~{Key}");
}
