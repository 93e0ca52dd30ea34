using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Throttle.Core;

/// <summary>
/// The text form of leases and holds: rule, id and key in base64url. Several are joined by a dot. The id cannot be guessed, so the text proves
/// that its bearer was granted the permits.
/// </summary>
internal static class LeaseText
{
    private const int MaxLength = 16 * 1024;

    public static string Format(string ruleId, string key, Guid leaseId) =>
        Base64Url.EncodeToString(
            Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{ruleId}:{leaseId:N}:{key}")));

    /// <summary>Joins the texts of several rules; null when none has one.</summary>
    public static string? Join(IReadOnlyList<RuleDecision> rules, Func<RuleDecision, string?> textOf)
    {
        string? joined = null;
        foreach (var rule in rules)
        {
            if (textOf(rule) is { } text)
            {
                joined = joined is null ? text : $"{joined}.{text}";
            }
        }

        return joined;
    }

    /// <summary>Returns the texts of the single rules.</summary>
    public static string[] Split(string text) => text.Split('.');

    /// <summary>Returns the parts of a joined text whose rules pass a test; null if there are none.</summary>
    public static string? Only(string text, Predicate<string> isMeant)
    {
        var parts = Array.FindAll(Split(text), part => isMeant(ParseOne(part).RuleId));
        return parts.Length == 0 ? null : string.Join('.', parts);
    }

    /// <exception cref="FormatException">The text was not made by <see cref="Format"/> or <see cref="Join"/>.</exception>
    public static List<(string RuleId, string Key, Guid LeaseId)> Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length > MaxLength)
        {
            throw new FormatException($"The text is {text.Length} characters long; use at most {MaxLength}.");
        }

        var leases = new List<(string, string, Guid)>();
        foreach (var part in Split(text))
        {
            leases.Add(ParseOne(part));
        }

        return leases;
    }

    private static (string RuleId, string Key, Guid LeaseId) ParseOne(string text)
    {
        if (text.Length > 0 && Base64Url.IsValid(text))
        {
            var parts = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(text)).Split(':', 3);
            if (parts.Length == 3
                && Guid.TryParseExact(parts[1], "N", out var id)
                && id != Guid.Empty)
            {
                return (parts[0], parts[2], id);
            }
        }

        if (Guid.TryParse(text, out _))
        {
            throw new FormatException($"'{text}' is only an id, and names no bucket; use the text that an allowed answer carried. "
                + "After a grain call, pass its reply to the bucket's ReturnAsync.");
        }

        throw new FormatException($"'{text}' is not a lease or a hold; use the text that an allowed answer carried.");
    }
}
