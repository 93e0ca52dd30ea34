namespace Throttle.Core.Rules;

/// <summary>Recognizes the keys of one customer: those that equal a value, or have it as one of their parts.</summary>
/// <param name="Rules">The rules, which tell the parts of a key and their spelling.</param>
/// <param name="Value">The value, such as the id of a user.</param>
/// <param name="Attribute">The key attribute that must have the value; null for any. Only a rule in force tells the attributes of a key.</param>
internal sealed record CustomerKeys(RuleSet Rules, string Value, string? Attribute)
{
    private readonly string _bound = BucketKey.Bound(Value);

    /// <summary>Whether a key is the customer's.</summary>
    /// <param name="owner">The id of a rule or of its buckets, or any other name for a key without a rule.</param>
    /// <param name="key">The key.</param>
    public bool Has(string? owner, string key)
    {
        var rule = owner is not null && Rules.IndexOf(Rules.RuleIdOf(owner)) is >= 0 and var index ? Rules.Rules[index] : null;
        var values = rule?.Key.Count == 1 || !key.Contains('|', StringComparison.Ordinal) ? [key] : BucketKey.Split(key);
        return (Attribute is null && IsValue(key))
            || (values.Count == rule?.Key.Count ? rule.Key.Zip(values, IsValue).Contains(true) : Attribute is null && values.Exists(IsValue));
    }

    /// <summary>Whether the key of an override names the customer. A pattern does so only by a whole part, as <c>42|*</c> does.</summary>
    public bool HasPattern(string? owner, string pattern)
    {
        var parts = owner is not null && Rules.IndexOf(Rules.RuleIdOf(owner)) is >= 0 and var index ? Rules.Rules[index].Key.Count : 0;
        var others = string.Concat(Enumerable.Repeat("|", Math.Max(0, parts - BucketKey.Split(pattern).Count)));
        return KeyPattern.Of(pattern) switch
        {
            { Kind: KeyPatternKind.Whole } whole => Has(owner, whole.Text),

            // The control character stands for the star, which is no part of any value.
            { Kind: KeyPatternKind.Start } start => Has(owner, $"{start.Text}\0{others}"),
            { } end => Has(owner, $"{others}\0{end.Text}"),
            null => false,
        };
    }

    /// <summary>Whether a text from a log, which is a key or the key of an override, names the customer.</summary>
    public bool IsNamedBy(string? owner, string? text) => text is not null && (Has(owner, text) || HasPattern(owner, text));

    private bool IsValue(string text) => text == Value || text == _bound;

    private bool IsValue(KeyPart part, string text) =>
        (Attribute is null || part.Attribute == Attribute) && (IsValue(text) || (part.Normalize(Value) is var normal && (text == normal || text == BucketKey.Bound(normal))));
}
