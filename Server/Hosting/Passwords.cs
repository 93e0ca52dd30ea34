using System.Text.RegularExpressions;

namespace Throttle.Server.Hosting;

/// <summary>Keeps the password of a store out of a message that quotes a misplaced connection string, such as one that was given as a path.</summary>
internal static partial class Passwords
{
    /// <summary>Replaces all text that may belong to a password. Its end is unknown, so this can take more.</summary>
    public static string Hide(string message) => Secret().Replace(message, "${start}…${end}");

    // A path has one slash where the URL had two.
    [GeneratedRegex(
        @"(?<start>(rediss?|valkeys?|postgres(ql)?):/+)[^\s/].*(?<end>@)|(?<start>(password|pwd)\s*=\s*)[^…\s].*",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Secret();
}
