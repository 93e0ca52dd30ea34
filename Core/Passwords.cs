using System.Text.RegularExpressions;

namespace Throttle.Core;

/// <summary>Keeps the password of a store out of a message that quotes a misplaced connection string, such as one that was given as a path.</summary>
internal static partial class Passwords
{
    /// <summary>Replaces all text that may belong to a password. Its end is unknown, so this can take more.</summary>
    public static string Hide(string message) => Secret().Replace(message, "${start}…${end}");

    /// <summary>Whether a text that should be a path is a URL of a store, or a connection string with a password.</summary>
    public static bool IsConnection(string text) => Secret().IsMatch(text) || StoreUrl().IsMatch(text);

    /// <summary>Replaces each stray argument that is or contains a password, such as the value of an unknown <c>--password</c>.</summary>
    public static string Hide(string message, IEnumerable<string> arguments, IReadOnlyList<string> stray)
    {
        var words = arguments.ToList();
        var secrets = words.Where((word, i) => stray.Contains(word, StringComparer.Ordinal)
            && (Secret().IsMatch(word) || Login().IsMatch(word) || (i > 0 && PasswordOption().IsMatch(words[i - 1]))));
        return Hide(secrets.Aggregate(message, (text, secret) => text.Replace($"'{secret}'", "'…'", StringComparison.Ordinal)));
    }

    // A path has one slash where the URL had two.
    [GeneratedRegex(
        @"(?<start>(rediss?|valkeys?|postgres(ql)?):/+)[^\s/].*(?<end>@)|(?<start>(password|pwd|psw)\s*=\s*)[^…\s].*",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Secret();

    [GeneratedRegex("^(rediss?|valkeys?|postgres(ql)?)://", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex StoreUrl();

    [GeneratedRegex(":.*@", RegexOptions.Singleline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Login();

    [GeneratedRegex("^(-a|--.*(pass|pwd|auth).*)$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PasswordOption();
}
