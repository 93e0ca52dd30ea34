using Throttle.Core.Text;

namespace Throttle.Core.Rules.Matching;

/// <summary>Tells what rules see of a value that an HTTP client has written.</summary>
internal static class NormalValue
{
    /// <summary>Returns the value in normal form. That of an application's own attribute stays as it is.</summary>
    public static string Of(string attribute, string written)
    {
        var value = attribute switch
        {
            _ when Spelling.IsPath(attribute) => PathText.Normalize(written),
            _ when Spelling.IsHost(attribute) => HostText.Normalize(AuthorityOf(written)),
            _ when Spelling.IsMethod(attribute) => written.Trim().ToUpperInvariant(),
            _ when AddressText.IsAddressAttribute(attribute) => AddressText.Canonicalize(written),
            "proto" => written.Trim().TrimEnd(':', '/'),

            // An application may give its routes names of its own, such as "checkout" or "GET /cart".
            "route" when written.Contains('/') && !written.Contains(' ') => "/" + written.TrimStart('/'),
            _ => written,
        };
        return Spelling.OfValue(attribute, value, IgnoredSpelling.Names);
    }

    private static string AuthorityOf(string url) => url.Split("://", 2)[^1].Split('/')[0];
}
