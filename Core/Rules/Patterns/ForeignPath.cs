using System.Text.RegularExpressions;

namespace Throttle.Core.Rules.Patterns;

/// <summary>Translates paths in the syntax of routers, shells and regular expressions into patterns, for the advice of a warning.</summary>
internal static partial class ForeignPath
{
    private const int MostPatterns = 8;
    private const int NoTimeout = Timeout.Infinite;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace;

    /// <summary>Returns the patterns that the author most likely means. That is the text itself if it has no foreign syntax.</summary>
    public static IEnumerable<string> Translate(string text) =>
        Separator().Split(text).Select(WithWildcards).SelectMany(Expand).Take(MostPatterns).Distinct(StringComparer.Ordinal);

    /// <summary>Whether a translated text still has braces or quotes of an unknown syntax. No ordinary request has them.</summary>
    public static bool HasUnknownSyntax(string pattern) => Known().Replace(pattern, "").AsSpan().ContainsAny("{}<>`");

    private static string WithWildcards(string text)
    {
        var path = Matcher().Replace(text, ArgumentOf);
        path = Decoration().Replace(path, "");
        path = OptionalRest().Replace(path, "(/**)?");
        path = path.Replace("(/|$)(.*)", "(/**)?", StringComparison.Ordinal);
        path = Template().Replace(path, "${segments}");
        path = Rest().Replace(path, "**");
        path = Parameter().Replace(path, ParameterOf);
        return CharacterClass().Replace(path, "{id}");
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
        var before = path[..match.Index];
        var after = path[(match.Index + match.Length)..];
        return choices.SelectMany(choice => Expand(before + choice.Trim() + after));
    }

    private static string ParameterOf(Match match)
    {
        var name = match.Groups["name"].Success ? match.Groups["name"].Value : "id";
        return $"{{{name}}}{match.Groups["optional"].Value}";
    }

    private static string ArgumentOf(Match matcher) => matcher.Result(matcher.Groups["prefix"].Success ? "${text}**" : "${text}");

    [GeneratedRegex(@"\\ \{ [^{}]* \} | \\ . | \{ [\w-]+ \}", Options, NoTimeout)]
    private static partial Regex Known();

    /// <summary>A rule of Traefik, such as <c>PathPrefix(`/a`)</c>.</summary>
    [GeneratedRegex(@"^ ( Host | Path (?<prefix>Prefix)? ) \( ` (?<text>[^`]+) ` \) $", Options, NoTimeout)]
    private static partial Regex Matcher();

    /// <summary>An end that may be missing, with its slash: <c>/:rest*</c>, <c>/[[...rest]]</c>.</summary>
    [GeneratedRegex(@"(?<=[^/\\]) / ( :\w+\* | \[\[ \.\.\. \w+ \]\] ) $", Options, NoTimeout)]
    private static partial Regex OptionalRest();

    /// <summary>The text between two paths, outside of brackets: <c>/a /b</c>, <c>/a|/b</c>, <c>/a or /b</c>.</summary>
    [GeneratedRegex(@"(?<=^/.*) (?<![\\\s]) ( \s*\|\s* | ;?\s+ (or\s+)? ) (?=/) (?! [^({]* [)}] )", Options, NoTimeout)]
    private static partial Regex Separator();

    /// <summary>A variable of gRPC transcoding, such as <c>{name=projects/*}</c>.</summary>
    [GeneratedRegex(@"(?<!\\) \{ [\w.]+ = (?= [^{}]* [/*] ) (?<segments>[^{}]+) \}", Options, NoTimeout)]
    private static partial Regex Template();

    [GeneratedRegex(
        """
          ^ ( [=\s“‘`] | \(\?i\) \^? )+                                               # = /a, (?i)/a and pasted quotes
        | (?<!\\) ( [\s”’`]+ | \$ | \{\$\} | \(\.:format\) ) $                        # /a$ /{$} /a(.:format)
        | (?<!\\) \{ [?&\#] [\w,*]+ \}                                                # /a{?query}
        | [\u200B\uFEFF]                                                              # invisible characters
        """,
        Options,
        NoTimeout)]
    private static partial Regex Decoration();

    [GeneratedRegex(
        """
        (?<!\\) (
            \{ ( \*\*?\w* | \w+ ( \+ | \* | \.\.\. | :path | =\*\* | :\.[*+] ) ) \}   # {*rest} {proxy+} {rest...} {rest:path}
          | \{ \+ \w+ \} | \(:any\)                                                   # {+rest} (:any)
          | <path:\w+> | \[\[? \.\.\. \w+ \]\]?                                       # <path:rest> [...rest]
          | (?<=/) :\w+ ( [*+] | \( \.?\* \) \*? )                                    # :rest* :rest(.*)
          | \( (\?P?<\w+>)? \.[*+] \) | \.\+ | (?<=/) \.\.\. $                        # (.*) (?<rest>.*) .+ /...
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
          | (?<=/v?|[-._@~]) : (?<name>(?>[A-Za-z_](-?\w)*)) (?!:) ( \( [^()]* \) )?  # :id :id(\d+) v:n :a-:b
          | (?<=/) \( : (?<name>\w+) \)                                               # (:num)
          | %[dsv] (?![0-9A-Za-z])                                                    # %d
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
          | (?<optional> / ( \{[\w-]+\} )? ) \? (?=/|$)                               # /{id}? /?
          | \( (\?:)? (?<optional> [^()]+ ) \) \?                                     # (/edit)?
          | [(\[{] (?<optional> / ( [\w/*-] | \{[\w-]+\} )+ ) [)\]}]                  # (/{id}) [/{id}] {/{id}}
        )
        """,
        Options,
        NoTimeout)]
    private static partial Regex Choice();
}
