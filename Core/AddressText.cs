using System.ComponentModel;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core;

/// <summary>
/// The canonical text of an IP address, so that each address has one bucket however it was written. IPv4 is four decimal numbers, also when
/// it came as an IPv6 address (<c>::ffff:1.2.3.4</c>). IPv6 follows RFC 5952: lower case, with the longest run of zeros left out, and
/// without a zone.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AddressText
{
    // Rule files cannot declare attribute types. These names hold addresses by convention; Envoy's configuration uses the second.
    private static readonly string[] AttributeNames = ["ip", "remote_address"];

    /// <summary>The most characters that <see cref="Canonicalize"/> returns for an address.</summary>
    public const int MaxLength = 45;

    /// <summary>Returns the canonical text of an address. Any other text is returned unchanged.</summary>
    /// <remarks>
    /// An address has no port, no brackets and no blanks. Its decimal numbers have no leading zeros, because some readers take those for
    /// octal. Nothing is allocated when the text is already canonical or is not an address.
    /// </remarks>
    public static string Canonicalize(string text)
    {
        ArgumentNullException.ThrowIfNull(text);

        // Four decimal numbers can only be written in one way.
        if (!text.Contains(':', StringComparison.Ordinal) || !AddressBlock.TryParseAddress(text, out var address))
        {
            return text;
        }

        return address.Spell(text);
    }

    /// <summary>
    /// Whether an attribute of this name holds an address: <c>ip</c>, and Envoy's <c>remote_address</c>. Their values are matched and used
    /// in keys in canonical form.
    /// </summary>
    public static bool IsAddressAttribute(string name) => AttributeNames.Contains(name, StringComparer.Ordinal);
}
