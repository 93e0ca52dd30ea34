using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// A key under which a rule is indexed, for one attribute: a text, a prefix (empty for any value), a suffix, an inner part (of the kind
/// glob), or an address block.
/// </summary>
internal readonly record struct IndexKey(string Attribute, PatternKind Kind, string Text, AddressBlock Block)
{
    /// <summary>Returns the key for a pattern.</summary>
    public static IndexKey Of(string attribute, Pattern pattern) => pattern.Kind switch
    {
        PatternKind.Exact => new IndexKey(attribute, PatternKind.Exact, pattern.Literal, default),
        PatternKind.Suffix => new IndexKey(attribute, PatternKind.Suffix, pattern.Suffix, default),
        PatternKind.Block => new IndexKey(attribute, PatternKind.Block, "", pattern.Block),
        _ => new IndexKey(attribute, PatternKind.Prefix, pattern.Literal, default),
    };

    /// <summary>The same as <see cref="Of"/>, but uses the suffix of a glob that has one.</summary>
    public static IndexKey OfEnd(string attribute, Pattern pattern) =>
        pattern is { Kind: PatternKind.Glob, Suffix.Length: > 0 }
            ? new IndexKey(attribute, PatternKind.Suffix, pattern.Suffix, default)
            : Of(attribute, pattern);

    /// <summary>The same as <see cref="Of"/>, but uses the longest inner part of a glob that has one.</summary>
    public static IndexKey OfMiddle(string attribute, Pattern pattern) =>
        pattern.Middle.Length > 0
            ? new IndexKey(attribute, PatternKind.Glob, MiddleIndex.StoredOf(pattern.Middle), default)
            : Of(attribute, pattern);

    /// <summary>Returns the key that finds a pattern for the fewest values, among the patterns of one condition.</summary>
    public static IndexKey OfLongestText(Pattern pattern)
    {
        IndexKey[] keys = [Of("", pattern), OfEnd("", pattern), OfMiddle("", pattern)];
        return keys.MaxBy(key => key.Text.Length);
    }

    /// <summary>Returns the key that matches any value of an attribute.</summary>
    public static IndexKey Presence(string attribute) => new(attribute, PatternKind.Prefix, "", default);
}
