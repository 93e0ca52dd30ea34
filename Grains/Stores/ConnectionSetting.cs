using System.Text.RegularExpressions;

namespace Throttle.Grains.Stores;

/// <summary>One keyword of a connection string, or one parameter of a URL.</summary>
/// <param name="Name">The name, as the user wrote it.</param>
/// <param name="Value">The value.</param>
/// <param name="MayBeSecret">Whether an unknown name may be the rest of a password that contains a separator.</param>
internal sealed partial record ConnectionSetting(string Name, string Value, bool MayBeSecret = false)
{
    /// <summary>The fault of a name that means nothing. No fault shows a value, because any value may be a misplaced password.</summary>
    public FormatException Unknown => new(
        MayBeSecret ? "has an unknown parameter after the password, or the password has a character that must be quoted or percent-encoded."
        : PlainName().IsMatch(Name) ? $"has the unknown parameter '{Name}'."
        : "has a parameter whose name cannot be read; check the separators.");

    /// <summary>The fault of a known name whose value is wrong.</summary>
    public FormatException Faulty => new($"has a faulty value for '{Name}'.");

    /// <summary>Creates the settings in their order, and marks each one that follows a password or a text such as <c>user:…</c> before an '@'.</summary>
    public static IEnumerable<ConnectionSetting> Of(IReadOnlyList<(string Name, string Value)> pairs) => pairs.Select((pair, index) => new ConnectionSetting(
        pair.Name,
        pair.Value,
        index > 0 && (IsPassword($"{pairs[index - 1]}") || (Has(pairs[index - 1], ':') && pairs.Skip(index).Any(later => Has(later, '@'))))));

    public static bool IsPassword(string name) => PasswordName().IsMatch(name);

    /// <summary>Whether a text is a host name or an IP address, and so no part of a password with its separators.</summary>
    public static bool IsHost(string text) => HostName().IsMatch(text) || System.Net.IPAddress.TryParse(text, out _);

    private static bool Has((string Name, string Value) pair, char sign) => $"{pair}".Contains(sign, StringComparison.Ordinal);

    [GeneratedRegex(@"^(?!.*(pass\w*|pwd) )[\w -]{1,40}\z", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PlainName();

    [GeneratedRegex("password|pwd|psw", RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PasswordName();

    [GeneratedRegex(@"^[\w.-]+\z", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex HostName();
}
