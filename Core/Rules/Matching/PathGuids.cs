namespace Throttle.Core.Rules.Matching;

/// <summary>Finds the keys that name a GUID with capitals, although their rule takes it from a name in braces.</summary>
/// <remarks>
/// The middleware writes a typed GUID in lower case. Such a key cannot be converted: a request may have its own attribute of that name,
/// and stored buckets have the case of that attribute.
/// </remarks>
internal static class PathGuids
{
    /// <summary>Returns the key that the middleware makes in place of such a key; null for any other key.</summary>
    public static string? FindLowerKey(RuleSet set, int index, string key)
    {
        var parameters = set.ParametersOf(index);
        if (parameters.Length == 0)
        {
            return null;
        }

        var parts = set.Rules[index].Key;
        var values = parts.Count > 1 ? BucketKey.Split(key) : [key];
        var hasCapitals = false;
        for (var i = 0; i < Math.Min(parts.Count, values.Count); i++)
        {
            if (parameters.Contains(parts[i].Attribute) && Guid.TryParseExact(values[i], "D", out _) && values[i].Any(char.IsUpper))
            {
                key = key.Replace(values[i], values[i].ToLowerInvariant(), StringComparison.Ordinal);
                hasCapitals = true;
            }
        }

        return hasCapitals ? key : null;
    }

    /// <summary>Returns a sentence with the fix for such a key; null for any other key.</summary>
    public static string? Describe(RuleSet set, int index, string key) => FindLowerKey(set, index, key) is { } lower
        ? $"The key has a GUID with capitals, but the middleware writes a typed GUID in lower case; use '{ShownText.Of(lower)}'."
        : null;
}
