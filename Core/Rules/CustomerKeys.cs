namespace Throttle.Core.Rules;

/// <summary>Recognizes the keys of one customer: those that equal a value, or have it as one of their parts.</summary>
/// <remarks>Only its rule tells whether <c>auth0|42</c> is one value or two, and how its values are spelled.</remarks>
/// <param name="Rules">The rules in force.</param>
/// <param name="Value">The value, such as the id of a user.</param>
/// <param name="Attribute">The key attribute that must have the value; null for any.</param>
/// <param name="Former">The keys of earlier rules; null for none.</param>
internal sealed record CustomerKeys(RuleSet Rules, string Value, string? Attribute, FormerKeys? Former = null)
{
    // The names under which the inline limits of these protocols are counted.
    private const string Envoy = "inline/envoy";
    private const string Gubernator = "inline/gubernator";

    private readonly string _bound = BucketKey.Bound(Value);

    /// <summary>Whether a key is provably the customer's.</summary>
    /// <param name="owner">The id of a rule or of its buckets, or the name under which inline limits are counted.</param>
    /// <param name="key">The key.</param>
    public bool Has(string? owner, string key) => PartsOf(owner) is { } parts ? Has(parts, key) : Attribute is null && (IsValue(key) || HasInline(owner, key));

    /// <summary>Whether a key is the customer's, or would be if an earlier form of its rule, or an unknown rule, has made it.</summary>
    public bool MayHave(string? owner, string key) => Has(owner, key) || (PartsOf(owner) is null
        ? Attribute is null && owner != Envoy && owner != Gubernator && BucketKey.Split(key).Exists(IsValue)
        : Former?.Of(owner!).Any(parts => Has(parts, key)) == true);

    /// <summary>Whether the key of an override names the customer. A pattern does so only by a whole part, as <c>42|*</c> does.</summary>
    public bool HasPattern(string? owner, string pattern)
    {
        var others = string.Concat(Enumerable.Repeat("|", Math.Max(0, (PartsOf(owner)?.Count ?? 0) - BucketKey.Split(pattern).Count)));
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

    /// <summary>Returns the key of the rule in force, or the last one of a removed rule; null if neither is known.</summary>
    private IReadOnlyList<KeyPart>? PartsOf(string? owner) =>
        owner is null ? null : Rules.IndexOf(Rules.RuleIdOf(owner)) is >= 0 and var index ? Rules.Rules[index].Key : Former?.Of(owner).FirstOrDefault();

    private bool Has(IReadOnlyList<KeyPart> parts, string key)
    {
        var values = parts.Count == 1 || !key.Contains('|', StringComparison.Ordinal) ? [key] : BucketKey.Split(key);
        return (Attribute is null && IsValue(key)) || (values.Count == parts.Count && parts.Zip(values, IsValue).Contains(true));
    }

    // Envoy's keys are a domain, a unit, and pairs of a name and a value. Gubernator's are a name and a key. All others come whole from the caller.
    private bool HasInline(string? owner, string key) =>
        (owner == Envoy || owner == Gubernator) && BucketKey.Split(key).Skip(owner == Envoy ? 2 : 0).Where((_, place) => place % 2 == 1).Any(IsValue);

    private bool IsValue(string text) => text == Value || text == _bound;

    private bool IsValue(KeyPart part, string text)
    {
        if (Attribute is not null && part.Attribute != Attribute)
        {
            return false;
        }

        var normal = part.Normalize(Value);
        var isSameCredential = AuthScheme.IsIn(part.Attribute) && AuthScheme.Respell(text) == AuthScheme.Respell(normal);
        return IsValue(text) || text == normal || text == BucketKey.Bound(normal) || isSameCredential;
    }
}
