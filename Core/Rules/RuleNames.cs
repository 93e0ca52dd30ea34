using System.Globalization;
using Throttle.Core.Limiters;
using Throttle.Core.Rules.Matching;

namespace Throttle.Core.Rules;

/// <summary>The names of the attributes that a rule reads, and the ones that are most likely mistakes.</summary>
/// <remarks>These are warnings and not faults: stored rules must always load, and an API caller can send any name.</remarks>
internal static class RuleNames
{
    private static readonly string[] OfRequests = ["ip", "method", "path", "host", "proto"];
    private static readonly string[] HeadersOfOneWord = ["Accept", "Authorization", "Cookie", "Origin", "Referer"];

    /// <summary>Returns the attributes without which the rule matches no request.</summary>
    public static IEnumerable<string> RequiredBy(Rule rule) => rule.Key.Select(part => part.Attribute)
        .Concat(rule.Match.Where(condition => condition.Kind is ConditionKind.Matches or ConditionKind.Present).Select(condition => condition.Attribute))
        .Concat((rule.Cost.Terms ?? []).Select(term => term.Attribute))
        .Distinct(StringComparer.Ordinal);

    /// <summary>Returns all attributes that the rule reads.</summary>
    public static IEnumerable<string> ReadBy(Rule rule) => RequiredBy(rule)
        .Concat(rule.Match.Select(condition => condition.Attribute))
        .Concat(rule.AllLimits.Select(limit => (limit as FixedWindowSpec)?.BillingDayBy).Append(rule.LimitBy).OfType<string>())
        .Distinct(StringComparer.Ordinal);

    /// <summary>Returns one sentence for each name that does not match the attribute that it looks like.</summary>
    public static IEnumerable<string> Warnings(Rule rule) =>
        from name in ReadBy(rule)
        let mistake = MistakeOf(name) ?? ParameterMistakeOf(rule, name) ?? HeaderMistakeOf(rule, name)
        where mistake is not null
        select $"the name '{MakeVisible(name)}' {mistake}.";

    /// <summary>Whether the rule reads an attribute that only Envoy's front makes.</summary>
    public static bool IsForEnvoy(Rule rule) => ReadBy(rule).Any(
        name => name is "domain" or "remote_address" or [':', ..] || name.StartsWith("request.", StringComparison.Ordinal));

    private static string MakeVisible(string name) => string.Concat(name.Select(c => IsInvisible(c) ? $"\\u{(int)c:X4}" : $"{c}"));

    private static string? ParameterMistakeOf(Rule rule, string name)
    {
        var similar = RuleView.ParametersOf(rule.Match).Where(other => other.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList();
        return similar is [var first, ..] && !similar.Contains(name)
            ? $"never matches the attribute '{first}' of its path; names are case-sensitive"
            : null;
    }

    private static string? HeaderMistakeOf(Rule rule, string name)
    {
        var isHeader = name.Contains('-', StringComparison.Ordinal) || HeadersOfOneWord.Contains(name, StringComparer.Ordinal);
        return isHeader && name.Any(char.IsAsciiLetterUpper) && !IsForEnvoy(rule)
            ? $"is not that of a header's attribute, which has lower case; write '{name.ToLowerInvariant()}'"
            : null;
    }

    private static string? MistakeOf(string name)
    {
        var plain = string.Concat(name.Where(c => !IsInvisible(c))).Trim(' ', '"', '\'', '“', '”', '‘', '’');
        var known = Array.Find(OfRequests, other => string.Equals(other, plain, StringComparison.OrdinalIgnoreCase));
        return plain != name ? $"never matches the attribute '{known ?? plain}'; remove its blanks, quotes and invisible characters"
            : known is not null && known != name ? $"never matches the attribute '{known}'; names are case-sensitive"
            : name.AsSpan().ContainsAny(' ', ';') ? "is read as one attribute, which no proxy sends; write several names as a list"
            : null;
    }

    private static bool IsInvisible(char c) => c != ' ' && (char.IsWhiteSpace(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format);
}
