using System.Text;
using System.Text.RegularExpressions;

namespace Throttle.Server.Replay;

/// <summary>Tells the words at the end of a time, such as <c>PM</c> or <c>UTC</c>, from the next field of a pattern.</summary>
/// <remarks>A zone that cannot be read belongs to the time, too. The line is then refused, and its fields do not shift.</remarks>
/// <param name="next">The field after the time.</param>
/// <param name="blanks">The number of blanks in the pattern after the time.</param>
internal sealed partial class TimeWords(LogField? next, int blanks)
{
    private const int MostWords = 3;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace;

    /// <summary>Returns the end of a time with these words.</summary>
    /// <param name="text">The line from the start of the time on.</param>
    /// <param name="end">The index of the blank after the time of day or its offset.</param>
    public int Extend(ReadOnlySpan<byte> text, int end)
    {
        var spareWords = text[end..].Count((byte)' ') - blanks;
        for (var i = 0; i < Math.Min(spareWords, MostWords); i++)
        {
            var rest = text[(end + 1)..];
            var length = rest.IndexOf((byte)' ');
            if (!IsOfTime(FirstWordOf(rest), rest[(length + 1)..]))
            {
                break;
            }

            end += length + 1;
        }

        return end;
    }

    private bool IsOfTime(string word, ReadOnlySpan<byte> following)
    {
        var isNoValueOfNext = next switch
        {
            { Kind: PartKind.Method or PartKind.Line } => IsMethod(FirstWordOf(following)) && !IsMethod(word),
            { Kind: PartKind.Ip or PartKind.ForwardedFor or PartKind.Target or PartKind.DecodedPath or PartKind.Bytes } => true,
            _ => next?.Attribute is "status",
        };
        return KnownWord().IsMatch(word) || (isNoValueOfNext && AnyZone().IsMatch(word));
    }

    private static string FirstWordOf(ReadOnlySpan<byte> text)
    {
        var blank = text.IndexOf((byte)' ');
        return Encoding.UTF8.GetString(blank < 0 ? text : text[..blank]);
    }

    private static bool IsMethod(string word) => word is "GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE" or "OPTIONS";

    [GeneratedRegex(
        """
        ^ \(? (
            [AP]M | Z | (?i:UTC|GMT) ([+-][0-9:]+)? | [+-][01][0-9] (:?[0-9]{2})?
          | ( [ABCEHIJKMNP] | A[CEKW] | NZ | SA ) [SD]T | [CEMW]ES?T | [CEW]AT | MSK | BRT | HKT | ICT | SGT | WIB
          | ( Africa | America | Asia | Atlantic | Australia | Etc | Europe | Indian | Pacific | US ) / \S+
        ) \)? $
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex KnownWord();

    [GeneratedRegex(@"^ \(? [A-Z][A-Za-z/_]* ([+-][0-9:]+)? \)? $", Options, Timeout.Infinite)]
    private static partial Regex AnyZone();
}
