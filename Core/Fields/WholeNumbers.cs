using System.Globalization;

namespace Throttle.Core.Fields;

/// <summary>Reads whole numbers as spreadsheets and programs with floating point write them: <c>1200</c>, <c>1200.0</c>, <c>1.2e3</c>.</summary>
internal static class WholeNumbers
{
    private const int MaxLength = 64;
    private const int MaxDigits = 19;

    /// <summary>Reads a number from 0 exactly. It refuses <c>10.000</c>, because that is ten thousand in many countries.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out long number)
    {
        number = 0;
        return text is not ({ Length: <= 7 } and [not '0', .., '.', '0', '0', '0']) && TryParseJson(text, out number);
    }

    /// <summary>Reads a number from 0 exactly, where a point cannot separate thousands.</summary>
    public static bool TryParseJson(ReadOnlySpan<char> text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) || (text.Length <= MaxLength && TryParseScaled(text, out number));

    private static bool TryParseScaled(ReadOnlySpan<char> text, out long number)
    {
        number = 0;
        short exponent = 0;
        var mark = text.IndexOfAny('e', 'E');
        var mantissa = mark < 0 ? text : text[..mark];
        var point = mantissa.IndexOf('.');
        var fraction = point < 0 ? [] : mantissa[(point + 1)..];
        var digits = string.Concat(point < 0 ? mantissa : mantissa[..point], fraction);
        if (digits.Length == 0 || digits.AsSpan().ContainsAnyExceptInRange('0', '9')
            || (mark >= 0 && !short.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent)))
        {
            return false;
        }

        var significant = digits.TrimEnd('0');
        var zeros = exponent - fraction.Length + digits.Length - significant.Length;
        return significant.Length == 0
            || (zeros is >= 0 and < MaxDigits
                && long.TryParse(significant + new string('0', zeros), NumberStyles.None, CultureInfo.InvariantCulture, out number));
    }
}
