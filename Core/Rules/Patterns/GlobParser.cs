using System.Text;

namespace Throttle.Core.Rules.Patterns;

/// <summary>Splits a pattern into its literal prefix and the parts from the first wildcard on.</summary>
internal static class GlobParser
{
    public static (string Literal, List<GlobPart> Tail) Parse(string text, bool isPath, bool hasSegments = true)
    {
        // A pattern without a slash has no segments, so a star does not stop anywhere.
        hasSegments &= text.Contains('/', StringComparison.Ordinal);
        var literal = new StringBuilder();
        var tail = new List<GlobPart>();
        var i = 0;
        while (i < text.Length)
        {
            if (text[i] == '*')
            {
                i = AddWildcard(text, i, hasSegments, tail);
                continue;
            }

            if (isPath && PathParameter.StartsAt(text, i))
            {
                var end = text.IndexOf('}', i);
                tail.Add(new GlobPart(GlobPartKind.AnyCharacter, Parameter: text[(i + 1)..end]));
                tail.Add(new GlobPart(GlobPartKind.AnySegment));
                i = end + 1;
                continue;
            }

            i += text[i] == '\\' && i + 1 < text.Length ? 1 : 0;
            if (tail.Count == 0)
            {
                literal.Append(text[i]);
            }
            else
            {
                tail.Add(new GlobPart(GlobPartKind.Literal, text[i]));
            }

            i++;
        }

        return (literal.ToString(), tail);
    }

    /// <summary>Returns a text that the pattern matches, with an x for each wildcard.</summary>
    public static string ExampleOf(string text, bool isPath)
    {
        var (literal, tail) = Parse(text, isPath);
        return literal + string.Concat(tail.Select(part => part.Kind switch
        {
            GlobPartKind.Literal => part.Character.ToString(),
            GlobPartKind.AnyCharacter => "",
            GlobPartKind.AnyFolders => "x/",
            _ => "x",
        }));
    }

    public static bool EndsInEscape(string text)
    {
        var backslashes = text.Length - text.AsSpan().TrimEnd('\\').Length;
        return backslashes % 2 == 1;
    }

    /// <summary>Returns a pattern that matches exactly this text.</summary>
    public static string Escape(string text)
    {
        var escaped = text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("*", "\\*", StringComparison.Ordinal);
        escaped = PathParameter.Escape(escaped);
        escaped = MistakenPattern.IsList(text) ? escaped.Replace(",", "\\,", StringComparison.Ordinal) : escaped;
        escaped = MayBeBlock(text) ? escaped.Replace("/", "\\/", StringComparison.Ordinal) : escaped;

        // A backslash before the first character shows that the text is not meant in another language.
        return escaped.Length > 0 && escaped[0] != '\\' && (MistakenPattern.FaultOf(escaped) ?? AddressPattern.FaultOf(escaped)) is not null
            ? $"\\{escaped}"
            : escaped;
    }

    /// <summary>Whether a slash could be read as that of an address block. That is impossible in a path.</summary>
    private static bool MayBeBlock(string text) =>
        text.IndexOf('/', StringComparison.Ordinal) is var slash && (slash > 0 || (slash == 0 && !text.AsSpan(1).ContainsAnyExceptInRange('0', '9')));

    private static int AddWildcard(string text, int start, bool hasSegments, List<GlobPart> tail)
    {
        var end = start;
        while (end < text.Length && text[end] == '*')
        {
            end++;
        }

        var isWholeSegment = (start == 0 || text[start - 1] == '/') && end < text.Length && text[end] == '/';
        var kind = !hasSegments ? GlobPartKind.AnyText
            : end - start == 1 ? GlobPartKind.AnySegment
            : isWholeSegment ? GlobPartKind.AnyFolders
            : GlobPartKind.AnyText;
        end += kind == GlobPartKind.AnyFolders ? 1 : 0;

        // "Folders" twice in a row mean the same as once. Keeping one keeps the automaton small.
        if (kind != GlobPartKind.AnyFolders || tail.Count == 0 || tail[^1].Kind != GlobPartKind.AnyFolders)
        {
            tail.Add(new GlobPart(kind));
        }

        return end;
    }
}
