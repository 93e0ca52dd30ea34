namespace Throttle.Core.Rules;

/// <summary>The key of an override: a whole key, or the start or the end of keys.</summary>
/// <param name="Text">The text to compare.</param>
/// <param name="Kind">The part of a key that must equal the text.</param>
internal readonly record struct KeyPattern(string Text, KeyPatternKind Kind)
{
    private const string OrdinaryStar = "\\*";

    /// <summary>Reads the key of an override. Null if it has a star that is neither ordinary nor the only one at an end.</summary>
    public static KeyPattern? Of(string key)
    {
        var isStart = key.EndsWith('*') && !key.EndsWith(OrdinaryStar, StringComparison.Ordinal);
        var kind = isStart ? KeyPatternKind.Start : key.StartsWith('*') ? KeyPatternKind.End : KeyPatternKind.Whole;
        var text = isStart ? key[..^1] : kind == KeyPatternKind.End ? key[1..] : key;
        return text.Replace(OrdinaryStar, "", StringComparison.Ordinal).Contains('*', StringComparison.Ordinal)
            ? null
            : new(text.Replace(OrdinaryStar, "*", StringComparison.Ordinal), kind);
    }

    /// <summary>Writes a key or a pattern as the rule writes the keys of requests, so that all spellings of it mean the same buckets.</summary>
    /// <remarks>Under a rule that hashes, the result has no piece of a secret, and an invalid pattern stays invalid.</remarks>
    public static string Normalize(Rule rule, string key) => Of(key) switch
    {
        { Kind: KeyPatternKind.Whole } whole => Write(rule.NormalizeKey(whole.Text)),
        { Kind: KeyPatternKind.Start } start => Write(start.NormalizedFor(rule)) + "*",
        { } end => "*" + Write(end.NormalizedFor(rule)),
        null => rule.HashesKey() ? $"{KeyPart.HiddenPiece}*{KeyPart.HiddenPiece}" : key,
    };

    /// <summary>Normalizes a key or a pattern for a rule, if the rule exists.</summary>
    public static string Normalize(RuleSet rules, string rule, string key) => rules.IndexOf(rule) is >= 0 and var index ? Normalize(rules.Rules[index], key) : key;

    /// <summary>Returns the name of the override for one key.</summary>
    public static string Write(string key) => key.Replace("*", OrdinaryStar, StringComparison.Ordinal);

    /// <summary>Explains why the rule makes no key that fits this normalized pattern; null if it can make one. The text continues a sentence.</summary>
    /// <remarks>A rule without key attributes gets any key from requests that name the rule and a key.</remarks>
    public string? ObstacleIn(Rule rule) => ObstacleIn(rule, ", or use a pattern such as 'value|*'");

    /// <summary>Explains why the rule cannot make this normalized key; null if it can.</summary>
    public static string? ObstacleFor(Rule rule, string key) => new KeyPattern(key, KeyPatternKind.Whole).ObstacleIn(rule, otherWay: "");

    private string? ObstacleIn(Rule rule, string otherWay)
    {
        var (parts, values) = (rule.Key, ValuesFor(rule));
        return parts.Count == 0 ? null
            : values.Count > parts.Count || (Kind == KeyPatternKind.Whole && values.Count < parts.Count)
                ? $"the keys of the rule have {parts.Count} values, and this one has {values.Count}; "
                    + $"join the values of {string.Join(", ", parts.Select(part => part.Attribute))} with |{otherWay}"
            : Kind == KeyPatternKind.Whole ? parts.Zip(values, (part, value) => part.ObstacleFor(value)).FirstOrDefault(obstacle => obstacle is not null)
            : ObstacleAtStar(parts, values);
    }

    private string? ObstacleAtStar(ValueList<KeyPart> parts, List<string> values)
    {
        var isStart = Kind == KeyPatternKind.Start;
        var part = parts[isStart ? values.Count - 1 : parts.Count - values.Count];
        return part.IsCutBy(isStart ? values[^1] : values[0])
            ? $"the star cuts the value of {part}, and a hash keeps no piece of its value; "
                + "name the whole value, or use a rule that matches it"
            : null;
    }

    private List<string> ValuesFor(Rule rule) => rule.Key.Count > 1 ? BucketKey.Split(Text) : [Text];

    /// <summary>Normalizes the text of a pattern. The value beside the star is incomplete, and all others are whole.</summary>
    private string NormalizedFor(Rule rule)
    {
        var (parts, values, isStart) = (rule.Key, ValuesFor(rule), Kind == KeyPatternKind.Start);
        if (values.Count > parts.Count && rule.HashesKey())
        {
            return rule.NormalizeKey(Text);
        }

        if (values.Count > parts.Count || parts.All(part => part.IsPlain))
        {
            return Text;
        }

        var (first, cut) = isStart ? (0, values.Count - 1) : (parts.Count - values.Count, 0);
        string[] normal = [.. values.Select((value, i) => i == cut ? parts[first + i].NormalizePiece(value, isStart) : parts[first + i].Normalize(value))];

        // One more value makes sure that a single one is escaped, too.
        return parts.Count == 1 ? normal[0] : BucketKey.Of([.. normal, ""])[..^1];
    }
}
