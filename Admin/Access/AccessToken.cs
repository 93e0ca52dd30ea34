using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace Throttle.Server.Access;

/// <summary>A token as a server knows it. The token itself is not stored, only its hash.</summary>
/// <param name="Name">The name in the audit log: 1 to 100 visible ASCII characters without spaces, unique in its file.</param>
/// <param name="Scopes">The operations that the token allows.</param>
/// <param name="Hash">The SHA-256 hash of the token's UTF-8 form, as 64 lower-case hexadecimal digits.</param>
public sealed record AccessToken(string Name, AccessScopes Scopes, string Hash)
{
    private const int RandomBytes = 32;
    private const int GeneratedLength = 47;
    private const int MaxName = 100;

    /// <summary>The start of every token that <see cref="Create"/> returns, by which scanners for secrets find it.</summary>
    public const string Prefix = "thr_";

    /// <summary>The name of a caller with the admin token.</summary>
    internal const string AdminName = "admin";

    /// <summary>The name of a caller on this machine, which a server without tokens accepts.</summary>
    internal const string LocalName = "local";

    /// <summary>
    /// The ids of the rules for which the token is valid; null for all rules. A star at the end stands for any characters.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Rules { get; init; }

    /// <summary>The end of the token's validity; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>Whether the token is valid for some rules only.</summary>
    [JsonIgnore]
    [MemberNotNullWhen(true, nameof(Rules))]
    public bool IsLimited => Rules is not null;

    /// <summary>Returns a new token with 256 random bits.</summary>
    public static string Create() => Prefix + System.Buffers.Text.Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(RandomBytes));

    /// <summary>Whether a text has the form of the tokens that <see cref="Create"/> returns, which nobody can guess.</summary>
    public static bool IsGenerated(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        return token.Length == GeneratedLength && token.StartsWith(Prefix, StringComparison.Ordinal);
    }

    /// <summary>Returns the hash by which a server knows a token. A random token needs no salt and no slow hash.</summary>
    public static string HashOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>Whether the token is valid for a rule.</summary>
    public bool Covers(string rule) => !IsLimited || Rules.Any(pattern => pattern.EndsWith('*')
        ? rule.StartsWith(pattern.AsSpan(0, pattern.Length - 1), StringComparison.Ordinal)
        : string.Equals(rule, pattern, StringComparison.Ordinal));

    /// <summary>Returns the fault of the values; null if there is none.</summary>
    public string? Fault() =>
        Name.Length is 0 or > MaxName || !Name.All(c => c is > ' ' and <= '~')
            ? $"the name of a token is '{Name}'; use 1 to {MaxName} visible ASCII characters without spaces"
            : Name is AdminName or LocalName
                ? $"a token has the name '{Name}', which the audit log uses for callers without a token of their own; use another"
            : Scopes == AccessScopes.None ? $"token '{Name}' has no scope; use ask, refund, read, edit or admin"
            : Hash.Length != 2 * SHA256.HashSizeInBytes || !Hash.All(char.IsAsciiHexDigitLower) ? $"the hash of token '{Name}' is not 64 lower-case hexadecimal digits"
            : Rules is { Count: 0 } ? $"token '{Name}' has an empty list of rules; leave out the field if the token is for all rules"
            : Rules?.Select(rule => rule ?? "").FirstOrDefault(rule => rule.Length == 0 || rule[..^1].Contains('*', StringComparison.Ordinal)) is { } faulty
                ? $"token '{Name}' has the rule '{faulty}'; use the id of a rule, or its start and a star, such as team-a-*"
                : null;
}
