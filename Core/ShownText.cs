using System.ComponentModel;
using System.Globalization;

namespace Throttle.Core;

/// <summary>Prepares untrusted text for messages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ShownText
{
    private const int MaxLength = 60;

    /// <summary>Returns the text without control characters, cut after 60 characters.</summary>
    public static string Of(string? text) => Of(text, MaxLength);

    /// <summary>Returns the text without control characters, cut after a number of UTF-16 units.</summary>
    internal static string Of(string? text, int maxLength)
    {
        var shown = Cut(text ?? "", maxLength);
        return shown.Any(c => IsHidden(c)) ? string.Concat(shown.Select(c => IsHidden(c) ? '\uFFFD' : c)) : shown;
    }

    /// <summary>Cuts the text after a number of UTF-16 units and adds an ellipsis. It never splits a surrogate pair.</summary>
    /// <param name="text">The text.</param>
    /// <param name="maxLength">The number of units, 1 or more.</param>
    public static string Cut(string text, int maxLength)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= maxLength
            ? text
            : string.Concat(text.AsSpan(0, char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength), "…");
    }

    /// <summary>Whether a character is invisible, or moves the text around it. The two joiners are not, because some scripts and emoji need them.</summary>
    internal static bool IsHidden(int codePoint) => codePoint is not (0x200C or 0x200D) && CharUnicodeInfo.GetUnicodeCategory(codePoint)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
