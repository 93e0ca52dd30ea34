using System.Text;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// Normalizes the values of requests and the patterns of rules, so that ignored spelling differences disappear; see
/// <see cref="IgnoredSpelling"/>.
/// </summary>
internal static class Spelling
{
    /// <summary>
    /// Beside <see cref="IgnoredSpelling.LastSlash"/>: <c>/users/*</c> does not match <c>/users</c>, which is the list and not an item.
    /// </summary>
    public const IgnoredSpelling StarNeedsSlash = (IgnoredSpelling)8;

    /// <summary>Whether an attribute holds a path, by our name, by that of HTTP/2, or by one of Envoy's.</summary>
    public static bool IsPath(string attribute) => attribute is "path" or "PATH" or ":path" or "request.path" or "request.url_path";

    /// <summary>The same for a host.</summary>
    public static bool IsHost(string attribute) => attribute is "host" or ":authority" or "request.host";

    /// <summary>The same for a method.</summary>
    public static bool IsMethod(string attribute) => attribute is "method" or ":method" or "request.method";

    /// <summary>Whether an attribute holds a user agent, whose slashes separate no segments.</summary>
    public static bool IsUserAgent(string attribute) => attribute is "agent" or "user-agent" or "User-Agent" or "request.useragent";

    /// <summary>Whether an attribute holds a route. A client cannot spell it, so its aliases also count for exemptions.</summary>
    public static bool IsRoute(string attribute) => attribute is "route";

    /// <summary>Whether an attribute holds a route that patterns match in any case. Its value keeps its case in keys.</summary>
    public static bool IsRouteInAnyCase(string attribute, IgnoredSpelling ignored) =>
        IsRoute(attribute) && ignored.HasFlag(IgnoredSpelling.PathCase);

    /// <summary>Returns the normalized value.</summary>
    public static string OfValue(string attribute, string value, IgnoredSpelling ignored)
    {
        if (IsPath(attribute))
        {
            var path = ignored.HasFlag(IgnoredSpelling.LastSlash) && value.Length > 1 && value[^1] == '/' ? value[..^1] : value;
            return ignored.HasFlag(IgnoredSpelling.PathCase) ? Fold(path) : path;
        }

        return ignored.HasFlag(IgnoredSpelling.Names) ? OfName(attribute, value) : value;
    }

    /// <summary>Returns the rule with patterns that match normalized values.</summary>
    public static Rule Of(Rule rule, IgnoredSpelling ignored) =>
        rule with { Match = [.. rule.Match.Select(condition => condition with { Patterns = [.. condition.Patterns.SelectMany(pattern => OfPattern(condition.Attribute, pattern, ignored))] })] };

    private static IEnumerable<string> OfPattern(string attribute, string pattern, IgnoredSpelling ignored) =>
        IsPath(attribute) ? OfPath(ignored.HasFlag(IgnoredSpelling.PathCase) ? Fold(pattern) : pattern, ignored)
        : IsRouteInAnyCase(attribute, ignored) ? [Fold(pattern)]
        : ignored.HasFlag(IgnoredSpelling.Names) ? [OfName(attribute, pattern)]
        : [pattern];

    private static string OfName(string attribute, string text) => attribute switch
    {
        "host" => Fold(text.Length > 1 && text[^1] == '.' ? WithoutLast(text, 1) : text),
        "proto" => Fold(text),
        "method" => text.ToUpperInvariant(),
        _ => text,
    };

    /// <summary>
    /// Converts a text to lower case. ASP.NET Core's routing compares texts in upper case, and a few letters outside of ASCII only have
    /// their upper case in common. So those are converted to upper case first.
    /// </summary>
    public static string Fold(string text) => (Ascii.IsValid(text) ? text : text.ToUpperInvariant()).ToLowerInvariant();

    /// <summary>Returns the pattern, and others for paths without the last slash if the pattern matches them with it.</summary>
    private static IEnumerable<string> OfPath(string pattern, IgnoredSpelling ignored)
    {
        yield return pattern;
        if (!ignored.HasFlag(IgnoredSpelling.LastSlash) || (ignored.HasFlag(StarNeedsSlash) && Stars(pattern) == 1))
        {
            yield break;
        }

        // "/api/" and "/api/*" match "/api/", and therefore "/api". In "/api/**/" and "/api/**/*", there may be no folders.
        var shorter = WithoutSlash(pattern);
        while (shorter is not null && IsOfSegments(shorter))
        {
            yield return shorter;
            shorter = Stars(shorter) > 1 ? WithoutSlash(shorter) : null;
        }
    }

    /// <summary>Returns the pattern without a slash at its end and the stars behind it, or null when it has none.</summary>
    private static string? WithoutSlash(string pattern) =>
        Stars(pattern) is var stars && stars < pattern.Length && pattern[^(stars + 1)] == '/' ? WithoutLast(pattern, stars + 1) : null;

    private static int Stars(string pattern) => pattern.Length - pattern.AsSpan().TrimEnd('*').Length;

    /// <summary>Whether the stars of a shortened pattern still stop at slashes.</summary>
    private static bool IsOfSegments(string pattern) =>
        pattern.Length > 0 && (pattern.Contains('/', StringComparison.Ordinal) || !pattern.Contains('*', StringComparison.Ordinal));

    /// <summary>Removes the last characters of a pattern, and a backslash that escaped the first of them.</summary>
    private static string WithoutLast(string pattern, int count)
    {
        var rest = pattern[..^count];
        return GlobParser.EndsInEscape(rest) ? rest[..^1] : rest;
    }
}
