namespace Throttle.Core.Rules;

/// <summary>Keeps the values that rules hash out of answers and records that repeat a caller's key.</summary>
internal static class HashedKeys
{
    /// <summary>Whether a part of the rule's key is hashed.</summary>
    public static bool HashesKey(this Rule rule) => rule.Key.Any(part => part.Hashes);

    /// <summary>Whether the rule's key hashes this attribute.</summary>
    public static bool Hashes(this Rule rule, string attribute) => rule.Key.Any(part => part.Hashes && part.Attribute == attribute);

    /// <summary>Returns a key as the caller has spelled it, or normalized if its rule hashes.</summary>
    public static string ConcealKey(this RuleSet rules, string ruleId, string key) =>
        FindHashing(rules, ruleId)?.NormalizeKey(key) ?? key;

    /// <summary>Does the same for the key of an override, which may be a pattern.</summary>
    public static string ConcealPattern(this RuleSet rules, string ruleId, string key) =>
        FindHashing(rules, ruleId)?.ConcealPattern(key) ?? key;

    /// <inheritdoc cref="ConcealPattern(RuleSet, string, string)"/>
    public static string ConcealPattern(this Rule rule, string key) => rule.HashesKey() ? KeyPattern.Normalize(rule, key) : key;

    private static Rule? FindHashing(RuleSet rules, string ruleId)
    {
        var index = rules.IndexOf(ruleId);
        return index >= 0 && rules.Rules[index].HashesKey() ? rules.Rules[index] : null;
    }
}
