using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules;

/// <summary>
/// What a rule demands of one attribute. By default, its value must match at least one of several patterns. Patterns are case-sensitive.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>A pattern without a star is exact text: <c>GET</c>.</item>
/// <item>In a pattern without a slash, <c>*</c> is any text, even none: <c>abc*</c> is a prefix, and <c>*</c> any value.</item>
/// <item>In a pattern with a slash, <c>*</c> is any text within one segment, so it stops at <c>/</c>; <c>**</c> is any text,
/// including slashes. <c>/api/*</c> matches <c>/api/x</c> and <c>/api/</c>, but not <c>/api/x/y</c>; <c>/api/**</c> matches all
/// three. Neither matches <c>/api</c>.</item>
/// <item><c>**</c> as a whole segment followed by a slash can also match no segment: <c>/a/**/b</c> matches <c>/a/b</c> and
/// <c>/a/x/y/b</c>.</item>
/// <item>For <c>path</c>, a name in braces is one or more characters of a segment: <c>/users/{id}</c>, <c>/{name}.json</c>.
/// The rule can use it as an attribute, unless the request has one of that name.</item>
/// <item>For <c>user-agent</c> and <c>agent</c>, <c>*</c> never stops at a slash.</item>
/// <item>An address, a slash and a number are a CIDR block: <c>10.0.0.0/8</c>, <c>fd00::/8</c>. IPv4 addresses written as IPv6
/// (<c>::ffff:10.0.0.1</c>) belong to IPv4 blocks. A value that is not an address belongs to no block. An address without a slash is exact
/// text.</item> <item>If the attribute holds an address (<see cref="AddressText.IsAddressAttribute"/>), an address matches all its
/// spellings, a pattern with a slash must be a block, and netmasks, ranges, ports and zones are faults.</item> <item>Patterns from other
/// languages are faults, because they would never match: <c>!acme</c>, <c>~regex</c>, <c>&gt;5</c>, and <c>GET, POST</c> instead of a
/// list.</item> <item>A backslash removes the special meaning of the next character: <c>\*</c> is a star, <c>\\</c> a backslash.</item>
/// </list>
/// </remarks>
/// <param name="Attribute">The name of the attribute, 1 to <see cref="RuleLimits.MaxAttributeNameLength"/> characters.</param>
/// <param name="Patterns">
/// 1 to <see cref="RuleLimits.MaxPatterns"/> patterns, or up to 50,000 with addresses and networks. Each has 1 to
/// <see cref="RuleLimits.MaxPatternLength"/> characters. None if the condition is about the presence of the attribute.
/// </param>
public sealed record Condition(string Attribute, ValueList<string> Patterns)
{
    private const int MostShown = 50;

    /// <summary>Creates a condition with one pattern.</summary>
    public Condition(string attribute, string pattern)
        : this(attribute, [pattern])
    {
    }

    /// <summary>What the condition demands.</summary>
    public ConditionKind Kind { get; init; }

    /// <summary>
    /// Creates a condition that holds unless the attribute matches one of the patterns. So it also holds without the attribute.
    /// </summary>
    public static Condition Not(string attribute, params ValueList<string> patterns) => new(attribute, patterns) { Kind = ConditionKind.Not };

    /// <summary>Creates a condition that holds if the request has the attribute, whatever its value is.</summary>
    public static Condition Present(string attribute) => new(attribute, []) { Kind = ConditionKind.Present };

    /// <summary>Creates a condition that holds if the request lacks the attribute.</summary>
    public static Condition Absent(string attribute) => new(attribute, []) { Kind = ConditionKind.Absent };

    /// <summary><c>path /a or /b</c>, <c>ip not 10.0.0.0/8</c>, <c>user absent</c>.</summary>
    public override string ToString() => Kind switch
    {
        ConditionKind.Matches => $"{Attribute} {AnyOf()}",
        ConditionKind.Not => $"{Attribute} not {AnyOf()}",
        ConditionKind.Present => $"{Attribute} present",
        _ => $"{Attribute} absent",
    };

    /// <summary>Returns the patterns for messages: <c>/a or /b</c>.</summary>
    internal string AnyOf() => Patterns.Count <= MostShown
        ? string.Join(" or ", Patterns)
        : $"{string.Join(" or ", Patterns.Take(3))} or one of {Patterns.Count - 3} others";

    /// <summary>Returns a pattern that matches exactly this text, whatever characters it contains.</summary>
    public static string Exactly(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return GlobParser.Escape(text);
    }
}
