using System.Text.RegularExpressions;
using Throttle.Core.Text;

namespace Throttle.Core.Rules.Patterns;

/// <summary>Methods and a host before a path, as in <c>get:/a</c> or <c>GET example.com/a</c>. They need conditions of their own.</summary>
internal static partial class PathPrefix
{
    /// <summary>Returns the conditions as a rule file has them, and the rest of the text.</summary>
    public static (List<string> Conditions, string Path) Split(string text)
    {
        var match = Prefix().Match(text);
        var conditions = new List<string>();
        var methods = match.Groups["method"].Captures;
        if (methods.Count > 0)
        {
            var list = string.Join(", ", methods.Select(method => method.Value.ToUpperInvariant()));
            conditions.Add(methods.Count == 1 ? $"method: {list}" : $"method: [{list}]");
        }

        if (match.Groups["host"].Success)
        {
            conditions.Add($"host: '{HostText.Normalize(match.Groups["host"].Value)}'");
        }

        return (conditions, text[match.Length..]);
    }

    [GeneratedRegex(
        """
        ^ ( ( (?<method>get|head|post|put|patch|delete|options) ([,|]\s?)? )+ [:\s]+ | ( \* | any ) [:\s]+ )?
        (
            (   https?:// (?<host>[\w.*-]+)
              | (//)? (?<host> localhost | \d+(\.\d+){3} | (\*\.?)? (\w[\w-]*\.)+ (?! php | aspx? | jsp | cgi | svc | html? ) [a-z]{2,} )
            )
            (:\d+)? (?=/)
        )?
        (?=[/*])
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Prefix();
}
