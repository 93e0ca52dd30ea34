using System.Text.RegularExpressions;

namespace Throttle.Server.RuleFiles;

/// <summary>Inside <c>{…}</c> and <c>[…]</c>, YAML ends a value without quotes at a bracket, as in <c>/users/{id}</c>.</summary>
internal static partial class UnquotedValue
{
    /// <summary>Returns the whole value if the index of a fault is that of such a bracket; else null.</summary>
    public static string? Find(string text, long index)
    {
        var match = AtBracket().Match(text, (int)Math.Min(index, text.Length));
        return match.Success ? match.Groups["start"].Value + match.Value : null;
    }

    [GeneratedRegex(
        """\G (?<= (?<start>[^\s,{}\[\]'"]+) ) (?<!:) ( [{\[] [^\s{}\[\]]* [}\]] [^\s,{}\[\]]* ){1,32}""",
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace,
        Timeout.Infinite)]
    private static partial Regex AtBracket();
}
