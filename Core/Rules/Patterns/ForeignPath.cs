using System.Text.RegularExpressions;

namespace Throttle.Core.Rules.Patterns;

/// <summary>Translates paths in the syntax of routers, shells and regular expressions into patterns, for the advice of a warning.</summary>
internal static partial class ForeignPath
{
    private const int MostPatterns = 8;
    private const int NoTimeout = Timeout.Infinite;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace;

    /// <summary>Splits a text such as <c>GET /a</c> or <c>get:/a</c>. The method is null if the text names none.</summary>
    public static (string? Method, string Path) SplitMethod(string text)
    {
        var match = Method().Match(text);
        var method = match.Groups["method"];
        return (method.Success ? method.Value.ToUpperInvariant() : null, text[match.Length..]);
    }

    /// <summary>Returns the patterns that the author most likely means. That is the text itself if it has no foreign syntax.</summary>
    public static IEnumerable<string> Translate(string text)
    {
        var path = Decoration().Replace(text, "");
        path = Rest().Replace(path, "**");
        path = Parameter().Replace(path, ParameterOf);
        path = CharacterClass().Replace(path, "{id}");
        return Expand(path).Take(MostPatterns);
    }

    /// <summary>Returns a pattern for each choice in a text such as <c>*.{js,css}</c>.</summary>
    private static IEnumerable<string> Expand(string path)
    {
        var match = Choice().Match(path);
        if (!match.Success)
        {
            return [path];
        }

        var optional = match.Groups["optional"];
        var choices = optional.Success ? ["", optional.Value] : match.Groups["list"].Value.Split(',', '|');
        return
            from choice in choices
            from rest in Expand(path[(match.Index + match.Length)..])
            select path[..match.Index] + choice.Trim() + rest;
    }

    private static string ParameterOf(Match match)
    {
        var name = match.Groups["name"].Success ? match.Groups["name"].Value : "id";
        return $"{{{name}}}{match.Groups["optional"].Value}";
    }

    [GeneratedRegex(@"^ ( (?<method>(?i:get|head|post|put|patch|delete|options)) | \* | ANY ) [:\s]+ (?=[/*])", Options, NoTimeout)]
    private static partial Regex Method();

    [GeneratedRegex(
        """
          ^ ( [=\s“‘`] | \(\?i\) \^? )+                                               # = /a, (?i)/a and pasted quotes
        | (?<!\\) ( [\s”’`]+ | \$ | \{\$\} | \(\.:format\) ) $                        # /a$ /{$} /a(.:format)
        | [\u200B\uFEFF]                                                              # invisible characters
        """,
        Options,
        NoTimeout)]
    private static partial Regex Decoration();

    [GeneratedRegex(
        """
        (?<!\\) (
            \{ ( \*\*?\w* | \w+ ( \+ | \* | \.\.\. | :path | =\*\* | :\.[*+] ) ) \}   # {*rest} {proxy+} {rest...} {rest:path}
          | <path:\w+> | \[\[? \.\.\. \w+ \]\]?                                       # <path:rest> [...rest]
          | (?<=/) :\w+ ( [*+] | \( \.?\* \) \*? )                                    # :rest* :rest(.*)
          | \( \.[*+] \) | \.\+ | (?<=/) \.\.\. $                                     # (.*) .+ /...
          | (?<=^|/) (?<!\*\*/) \.\*+                                                 # .*, but **/.* means hidden files
        )
        """,
        Options,
        NoTimeout)]
    private static partial Regex Rest();

    [GeneratedRegex(
        """
        (?<!\\) (
            \{ (?<name>[\w-]+) [:=] ( [^{}] | \{+ [\d,]+ \}+ )*? (?<optional>\?)? \}  # {id:int} {id=1}
          | \{ (?<name>[\w-]+) (?<optional>\?) \} | (?<=/) \{ \d? \}                  # {id?} {0} {}
          | ( \{\{\s* | [$\#]\{ | \{\s+ ) (?<name>[\w-]+) \s* \}\}?                   # {{id}} ${id} { id }
          | (?<=/) \{ (?<name>\w+) (?=/|$)                                            # {id
          | \{ (\w+\.)+ (?<name>\w+) \}                                               # {user.id}
          | \( \?P?< (?<name>\w+) > [^()]* \)                                         # (?P<id>\d+)
          | < (\w+:)? (?<name>[\w-]+) >                                               # <int:id>
          | (?<=/) \[ (?<name>[A-Za-z_]\w*) \] (?![*+])                               # [id]
          | (?<=/) : (?<name>[A-Za-z_]\w*) (?![\w:]) ( \( [^()]* \) )?                # :id :id(\d+)
        )
        """,
        Options,
        NoTimeout)]
    private static partial Regex Parameter();

    [GeneratedRegex(
        @"(?<!\\) (?<group>\()? ( \\[dwS] | \[ (?= \^ | \\[dw] | \w-\w | \d\d ) [^\[\]]+ \] ) ( [*+] | \{[\d,]+\} )? (?(group)\))",
        Options,
        NoTimeout)]
    private static partial Regex CharacterClass();

    [GeneratedRegex(
        """
        (?<!\\) (
            \{ (?<list> [^{},|":]* ( [,|] [^{},|":]* )+ ) \}                          # {js,css}
          | \( (\?:)? (?<list> [^()|]* ( \| [^()|]* )+ ) \)                           # (js|css)
          | ^ (?<list> /[^|]* ( \|\s*/ [^|]* )+ ) $                                   # /a|/b
          | (?<optional> / ( \{[\w-]+\} )? ) \? (?=/|$)                               # /{id}? /?
          | \( (?<optional> [^()]+ ) \) \?                                            # (/edit)?
        )
        """,
        Options,
        NoTimeout)]
    private static partial Regex Choice();
}
