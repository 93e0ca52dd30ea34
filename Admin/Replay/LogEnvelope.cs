using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Throttle.Server.Replay;

/// <summary>Removes the text that collectors put around a line: Docker, Compose, kubectl, container runtimes and syslog.</summary>
internal static partial class LogEnvelope
{
    private const int MaxPrefixBytes = 400;

    /// <summary>Returns the line as its program wrote it.</summary>
    public static ReadOnlySpan<byte> Open(ReadOnlySpan<byte> line)
    {
        if (!line.StartsWith("{\"log\":"u8))
        {
            // Latin-1 has one character for each byte.
            return line[Prefix().Match(Encoding.Latin1.GetString(line[..Math.Min(line.Length, MaxPrefixBytes)])).Length..];
        }

        try
        {
            var reader = new Utf8JsonReader(line);
            return Encoding.UTF8.GetBytes(JsonElement.ParseValue(ref reader).GetProperty("log").ToString().TrimEnd('\r', '\n'));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return line;
        }
    }

    [GeneratedRegex(
        """
        ^((\e\[[\d;]+m)?[\w.@-]+\ +\|(\e\[0m)?\ (\e\[0m)? | \[pod/[^\]]+\]\ )?
        ((<\d+>)?([A-Z][a-z]{2}\ +\d+\ [\d:.]+ | \d{4}-\d\d-\d\dT\S+)\ (std(out|err)\ F\ | (\S+\ )?[\w./-]+(\[\d+\])?:\ )? | [\w-]+\[\d+\]:\ )?
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace,
        Timeout.Infinite)]
    private static partial Regex Prefix();
}
