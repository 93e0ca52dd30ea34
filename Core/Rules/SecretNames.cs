namespace Throttle.Core.Rules;

/// <summary>Recognizes the attributes that evidently hold a secret, by their names.</summary>
internal static class SecretNames
{
    // Names are compared in lower case and without separators. Vendors put their own words in front, as in x-goog-api-key.
    private static readonly string[] Endings =
    [
        "authorization", "cookie", "password", "secret", "apikey", "secretkey", "subscriptionkey", "authkey",
        "apitoken", "authtoken", "accesstoken", "bearertoken", "refreshtoken", "sessiontoken", "securitytoken", "privatetoken",
    ];

    // As in has-api-key, whose value is only yes or no.
    private static readonly string[] OfFlags = ["has-", "has_", "is-", "is_"];

    /// <summary>Whether an attribute of this name evidently holds a secret.</summary>
    public static bool Has(string attribute)
    {
        var name = attribute.ToLowerInvariant();
        if (Array.Exists(OfFlags, start => name.StartsWith(start, StringComparison.Ordinal)))
        {
            return false;
        }

        var letters = string.Concat(name.Where(char.IsLetterOrDigit));
        return letters is "token" or "xtoken" || Array.Exists(Endings, end => letters.EndsWith(end, StringComparison.Ordinal));
    }

    /// <summary>Returns one sentence for each such attribute that a rule's key does not hash.</summary>
    public static IEnumerable<string> Warnings(Rule rule) =>
        from part in rule.Key
        where !part.Hashes && Has(part.Attribute)
        select $"the key attribute '{ShownText.Of(part.Attribute)}' looks like a secret, which lists, logs and the store would show; "
            + $"write '{ShownText.Of(part.ToString())}|hash'. That edit starts new buckets, so move stored balances and overrides.";
}
