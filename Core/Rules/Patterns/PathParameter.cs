using System.Text;

namespace Throttle.Core.Rules.Patterns;

/// <summary>A name in braces, such as <c>{id}</c>. In the pattern of a path, it stands for one or more characters of a segment.</summary>
internal static class PathParameter
{
    /// <summary>Whether a parameter starts at an index. A GUID in braces is none, because real paths have those.</summary>
    public static bool StartsAt(string text, int start)
    {
        if (text[start] != '{')
        {
            return false;
        }

        var end = start + 1;
        while (end < text.Length && (char.IsLetterOrDigit(text[end]) || text[end] is '_' or '-'))
        {
            end++;
        }

        var name = text.AsSpan((start + 1)..end);
        var isClosed = end < text.Length && text[end] == '}';
        return isClosed && !name.IsEmpty && !char.IsDigit(name[0]) && !Guid.TryParse(name, out _);
    }

    /// <summary>Puts a backslash before each parameter, so that it matches only its own text.</summary>
    public static string Escape(string text)
    {
        var escaped = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (StartsAt(text, i))
            {
                escaped.Append('\\');
            }

            escaped.Append(text[i]);
        }

        return escaped.ToString();
    }
}
