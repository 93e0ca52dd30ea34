using System.ComponentModel;
using System.Text;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The key of a bucket's grain: the id of the rule, a slash, and the bucket's key as <see cref="Core.BucketKey"/> builds it. The id of a
/// rule has no slash, so the first slash separates them, and different buckets never share a grain.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BucketGrainKey
{
    private const char Inline = '@';

    /// <summary>Returns the grain key, such as <c>per-client/42</c>, or <c>per-client/</c> for a rule with a single bucket.</summary>
    /// <param name="ruleId">The rule.</param>
    /// <param name="key">The key of the bucket within the rule. It may be empty, and may contain slashes.</param>
    public static string Of(string ruleId, string key) => $"{ruleId}/{key}";

    /// <summary>
    /// Returns the grain key of a bucket with an inline limit, such as <c>@redis/user:42</c>. No id of a rule starts like that.
    /// </summary>
    /// <param name="space">The space that the key belongs to, such as a protocol.</param>
    /// <param name="key">The key of the bucket within the space.</param>
    public static string OfInline(string space, string key) => Of(OwnerOfInline(space), key);

    /// <summary>Returns the first part of such a key, such as <c>@redis</c>.</summary>
    public static string OwnerOfInline(string space) => $"{Inline}{space}";

    /// <summary>Whether a grain key belongs to a bucket with an inline limit.</summary>
    public static bool IsInline(string grainKey) => grainKey?.StartsWith(Inline) == true;

    /// <summary>The same for the key in UTF-8.</summary>
    internal static bool IsInline(ReadOnlySpan<byte> grainKey) => grainKey is [(byte)Inline, ..];

    /// <summary>Splits a grain key into rule and bucket.</summary>
    /// <exception cref="ArgumentException">The key has no slash.</exception>
    public static (string RuleId, string Key) Parse(string grainKey)
    {
        ArgumentNullException.ThrowIfNull(grainKey);
        var slash = grainKey.IndexOf('/', StringComparison.Ordinal);
        return slash > 0
            ? (grainKey[..slash], grainKey[(slash + 1)..])
            : throw new ArgumentException(
                $"The grain key '{grainKey}' names no bucket; use the rule's id, a slash and the client's key, such as per-client/42.", nameof(grainKey));
    }

    /// <summary>The same for the key in UTF-8; null if it has no slash.</summary>
    internal static (string RuleId, string Key)? TryParse(ReadOnlySpan<byte> grainKey) => grainKey.IndexOf((byte)'/') is > 0 and var slash
        ? (Encoding.UTF8.GetString(grainKey[..slash]), Encoding.UTF8.GetString(grainKey[(slash + 1)..]))
        : null;
}
