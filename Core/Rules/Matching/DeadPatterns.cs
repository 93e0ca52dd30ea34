using System.Text.RegularExpressions;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// Finds patterns that no ordinary HTTP request matches. An example of the pattern is put into normal form, and must then still match.
/// </summary>
internal static partial class DeadPatterns
{
    private const int MaxMistakeLength = 350;

    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

    /// <summary>Returns one sentence for each such pattern of a rule.</summary>
    public static IEnumerable<string> Of(Rule rule) =>
        from condition in rule.Match
        from pattern in condition.Patterns
        where !pattern.StartsWith('\\') || IsEnding(pattern)
        let mistake = MistakeOf(condition, pattern, SeesWrittenValue(rule, condition))
        where mistake is not null
        select $"{condition.Attribute} '{ShownText.Of(pattern)}' {ShownText.Of(mistake, MaxMistakeLength)}.";

    /// <summary>A regular expression such as <c>\.php$</c>. Any other backslash at the start marks a pattern as intended.</summary>
    private static bool IsEnding(string pattern) => pattern is ['\\', '.', .., '$'];

    private static string? MistakeOf(Condition condition, string pattern, bool seesWritten)
    {
        var attribute = condition.Attribute;
        if (Spelling.IsPath(attribute) && ForAmbiguousPath(attribute, pattern, seesWritten) is { } readings)
        {
            return readings;
        }

        var advice = AdviceFor(attribute, pattern, seesWritten);
        if (advice is null && HasStarThatStops(attribute, pattern))
        {
            return $"has a slash, so its stars stop at slashes; for any text, write '{SingleStar().Replace(pattern, "**")}'";
        }

        var verb = condition.Kind == ConditionKind.Not ? "excludes" : "matches";
        return advice is null ? null : $"{verb} no ordinary request; {advice}";
    }

    /// <summary>A pattern such as <c>*example.com/*</c> is meant to find a text anywhere in a value, which has other slashes.</summary>
    private static bool HasStarThatStops(string attribute, string pattern) =>
        pattern is ['*', not ('*' or '/'), ..] && pattern.Contains('/', StringComparison.Ordinal)
        && !Spelling.IsPath(attribute) && !Spelling.IsUserAgent(attribute) && !Spelling.IsHost(attribute);

    /// <summary>Envoy's front also tries a value as the client wrote it, if a pattern asks for that.</summary>
    private static bool SeesWrittenValue(Rule rule, Condition condition) =>
        condition.Kind == ConditionKind.Matches && RuleNames.IsForEnvoy(rule);

    private static string? AdviceFor(string attribute, string pattern, bool seesWritten) => attribute switch
    {
        _ when Spelling.IsPath(attribute) => ForPath(attribute, pattern, seesWritten),
        _ when Spelling.IsHost(attribute) => ForHost(attribute, pattern, seesWritten),
        _ when Spelling.IsMethod(attribute) => ForMethod(pattern) ?? ForSpelling(attribute, pattern, seesWritten),
        _ when AddressText.IsAddressAttribute(attribute) => ForAddress(pattern),
        "proto" when pattern.StartsWith("HTTP/", StringComparison.OrdinalIgnoreCase) => "it is the scheme, so write 'http' or 'https'",
        "proto" or "route" => ForSpelling(attribute, pattern, seesWritten),
        _ => null,
    };

    /// <summary>Names both readings, so that a block of hidden files does not turn into a block of the whole site.</summary>
    private static string? ForAmbiguousPath(string attribute, string pattern, bool seesWritten)
    {
        var (conditions, path) = PathPrefix.Split(pattern);
        if (AmbiguousPath.Of(path) is not { } readings)
        {
            return null;
        }

        var literal = Quote(RightPaths(attribute, readings.Literal, seesWritten));
        var advice = Write(RightPaths(attribute, readings.Foreign, seesWritten), conditions);
        return $"means only {readings.Meaning}, as does {literal}; for any text there, {advice}";
    }

    private static string? ForPath(string attribute, string pattern, bool seesWritten)
    {
        var (conditions, path) = PathPrefix.Split(pattern);
        if (ForeignPath.Translate(path).Any(one => ForeignPath.HasUnknownSyntax(one.Split('?')[0])))
        {
            return "write {name} for one segment, ** for several, and a backslash before a literal character";
        }

        var right = RightPaths(attribute, IsEnding(path) ? $"**{path[1..]}" : path, seesWritten);
        if (right.SequenceEqual([pattern], StringComparer.Ordinal))
        {
            return null;
        }

        var hasQuery = !seesWritten && WithoutEscapes(ForeignPath.Translate(path).First()).Contains('?');
        var advice = Write(right, conditions);
        return hasQuery ? $"a path has no query, so {advice}" : advice;
    }

    private static List<string> RightPaths(string attribute, string path, bool seesWritten) =>
        [.. ForeignPath.Translate(path).Select(one => seesWritten ? one : Respell(attribute, one))];

    private static string? ForHost(string attribute, string pattern, bool seesWritten)
    {
        if (AddressBlock.LooksLikeBlock(pattern))
        {
            return null;
        }

        if (pattern == "_")
        {
            return "for all hosts, remove the condition";
        }

        var hosts = ForeignPath.Translate(pattern).SelectMany(one => one.Split(['|', ' '], StringSplitOptions.RemoveEmptyEntries));
        if (pattern is ['.', not ('*' or '+'), ..])
        {
            hosts = hosts.SelectMany(one => new[] { one.TrimStart('.'), one }).Distinct(StringComparer.Ordinal);
        }

        var right = hosts.Select(one => AnyLabel().Replace(one, "*")).Select(one => seesWritten ? one : Respell(attribute, one)).ToList();
        return right.SequenceEqual([pattern], StringComparer.Ordinal) ? null : Write(right);
    }

    private static string? ForMethod(string pattern)
    {
        if (pattern is "ANY" or "ALL")
        {
            return "for all methods, remove the condition";
        }

        var words = pattern.ToUpperInvariant().Split([.. " |/;,(){}[]"], StringSplitOptions.RemoveEmptyEntries);
        var isList = words.Length > 1 && Methods.Contains(words[0], StringComparer.Ordinal);
        return isList ? Write([.. words.Intersect(Methods, StringComparer.Ordinal)]) : null;
    }

    private static string? ForAddress(string pattern)
    {
        var canBeAddress = !pattern.AsSpan().ContainsAnyExcept("0123456789abcdefABCDEF.:/*\\");
        return canBeAddress ? null : "write an address or a block, such as 127.0.0.1 or 10.0.0.0/8";
    }

    private static string? ForSpelling(string attribute, string pattern, bool seesWritten)
    {
        var right = Respell(attribute, pattern);
        return seesWritten || right == pattern ? null : Write([right]);
    }

    /// <summary>Returns the pattern itself if a value in normal form can match it, and else its own normal form.</summary>
    private static string Respell(string attribute, string pattern)
    {
        // A block cannot be compiled if a translation has made it, and neither can a text that has grown too long.
        if (AddressBlock.LooksLikeBlock(pattern) || pattern.Length > RuleLimits.MaxPatternLength || CanMatch(attribute, pattern))
        {
            return pattern;
        }

        return NormalValue.Of(attribute, EncodedSyntax().Replace(pattern, @"\$0"));
    }

    private static bool CanMatch(string attribute, string pattern)
    {
        var isPath = Spelling.IsPath(attribute);
        var spelled = Spelling.OfValue(attribute, WithoutEscapes(pattern), IgnoredSpelling.Names);
        if (AddressBlock.LooksLikeBlock(spelled))
        {
            return true;
        }

        // A star before the first slash of a path can only stand for nothing.
        var compiled = Pattern.Parse(spelled, isPath: isPath);
        return Matches(spelled) || Matches(spelled.TrimStart('*'));

        bool Matches(string text) => compiled.IsMatch(NormalValue.Of(attribute, GlobParser.ExampleOf(text, isPath)));
    }

    /// <summary>An escaped character is intended, and a client can encode it. So a harmless one takes its place.</summary>
    private static string WithoutEscapes(string pattern) => Escaped().Replace(pattern, "_");

    private static string Write(List<string> patterns, params IEnumerable<string> conditions) =>
        string.Join(", and ", conditions.Prepend($"write {Quote(patterns)}"));

    private static string Quote(List<string> patterns)
    {
        var quoted = string.Join(", ", patterns.Select(pattern => $"'{pattern}'"));
        return patterns.Count == 1 ? quoted : $"[{quoted}]";
    }

    [GeneratedRegex(@"(?<![*\\])\*(?!\*)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SingleStar();

    [GeneratedRegex(@"\\[\\?#%]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Escaped();

    /// <summary>The escapes of characters that would have a meaning of their own in a pattern: <c># % * ? \ {</c>.</summary>
    [GeneratedRegex("%(23|25|2[Aa]|3[Ff]|5[Cc]|7[Bb])", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EncodedSyntax();

    /// <summary>The first label of <c>{tenant}.example.com</c>, <c>:tenant.example.com</c> and <c>.example.com</c>.</summary>
    [GeneratedRegex(@"(?<!\\)\{[\w-]+\}|^(:\w+)?(?=\.)|^\\(?=\.)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex AnyLabel();
}
