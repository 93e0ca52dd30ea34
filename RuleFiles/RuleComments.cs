using YamlDotNet.Core;
using YamlDotNet.Core.Tokens;

namespace Throttle.Server.RuleFiles;

/// <summary>Finds the comments of a YAML text.</summary>
internal static class RuleComments
{
    /// <summary>Returns all comments in order. It uses the scanner, because the parser fails on some comments inside a value.</summary>
    /// <exception cref="YamlException">The text is not valid YAML.</exception>
    public static List<RuleComment> Of(string text)
    {
        var lines = text.Split('\n');
        var comments = new List<RuleComment>();
        var scanner = new Scanner(new StringReader(text), skipComments: false);
        while (scanner.MoveNext())
        {
            if (scanner.Current is Comment comment)
            {
                var line = (int)comment.Start.Line - 1;
                var column = (int)comment.Start.Column - 1;
                comments.Add(new(line, lines[line][column..].TrimEnd('\r'), lines[line].AsSpan(0, column).Trim().Length > 0));
            }
        }

        return comments;
    }
}
