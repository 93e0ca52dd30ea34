using System.Net.Http.Headers;
using Throttle.Core.Text;

namespace Throttle.Server.Webhooks;

/// <summary>The secret header fields of receivers, by scheme, host and port. No message repeats any part of their file.</summary>
internal sealed class WebhookCredentials
{
    /// <summary>The allowed content, for messages.</summary>
    public const string Range = "lines such as 'https://api.example.com Authorization: Bearer TOKEN'";

    private const int MaxBytes = 1 << 20;

    private static readonly string[] ReservedPrefixes = ["Throttle-", "Proxy-"];

    private static readonly HashSet<string> ReservedNames = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Expect", "Host", "Idempotency-Key", "TE", "traceparent", "Trailer", "Transfer-Encoding", "Upgrade", "User-Agent",
        "webhook-id", "webhook-signature", "webhook-timestamp",
    };

    private readonly Dictionary<string, Dictionary<string, string>> _fields = new(StringComparer.Ordinal);

    private WebhookCredentials()
    {
    }

    /// <exception cref="IOException">The file cannot be read, or has a fault.</exception>
    public static WebhookCredentials Read(string path)
    {
        using var stream = File.OpenRead(path);
        try
        {
            return Parse(ReadText(stream));
        }
        catch (Exception e) when (e is FormatException or InvalidTextException)
        {
            throw new IOException($"The file '{path}' has a fault: {e.Message}", e);
        }
    }

    /// <exception cref="FormatException">The file is too long.</exception>
    /// <exception cref="InvalidTextException">A byte is not valid.</exception>
    public static string ReadText(Stream stream) =>
        SavedText.Read(stream, MaxBytes) ?? throw new FormatException("The file is too long; use at most 1 MiB.");

    /// <exception cref="FormatException">A line has a fault, or the text is empty.</exception>
    public static WebhookCredentials Parse(string text)
    {
        // A failed script leaves an empty file. Without their credentials, all deliveries would become dead letters.
        if (string.IsNullOrWhiteSpace(text))
        {
            throw new FormatException($"The file is empty; use {Range}, or only a # comment for no credentials.");
        }

        var credentials = new WebhookCredentials();
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            if (line.Length > 0 && line[0] != '#' && credentials.AddLine(line) is { } fault)
            {
                throw new FormatException($"line {index + 1}: {fault}.");
            }
        }

        return credentials;
    }

    /// <summary>Adds the fields of a target to a request, and returns whether there are any.</summary>
    /// <param name="target">The <see cref="WebhookTargets.OriginOf">origin</see> of the request.</param>
    /// <param name="headers">The header of the request.</param>
    public bool TryAddTo(string target, HttpRequestHeaders headers)
    {
        if (!_fields.TryGetValue(target, out var fields))
        {
            return false;
        }

        foreach (var (name, value) in fields)
        {
            headers.TryAddWithoutValidation(name, value);
        }

        return true;
    }

    private static string? FaultOfField(string name, string value)
    {
        using var probe = new HttpRequestMessage();
        var isReserved = ReservedNames.Contains(name)
            || Array.Exists(ReservedPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        if (isReserved || !probe.Headers.TryAddWithoutValidation(name, ""))
        {
            return "The name of the header is invalid or reserved; use a name such as Authorization or X-Api-Key";
        }

        if (value.Length == 0 || value.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            return "The credential is missing; write it at the end of the line";
        }

        if (value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return "The value has a tab or another special character; use visible ASCII characters and spaces";
        }

        var isDecorated = value[0] is '"' or '\'' || value.Contains(" #", StringComparison.Ordinal);
        return isDecorated ? "The value is sent as it is written; remove its quotes, and put a comment on a line of its own" : null;
    }

    /// <summary>Adds the credential of a line, or returns its fault.</summary>
    private string? AddLine(string line)
    {
        if (line.Split([' ', '\t'], 2) is not [var receiver, var field]
            || field.Split(':', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
        {
            return $"The line lacks the receiver or the name of the header; use {Range}";
        }

        if (!Uri.TryCreate(receiver, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" })
        {
            return "The receiver is invalid; use only scheme, host and port, such as https://api.example.com or http://10.1.2.3:9000";
        }

        if (FaultOfField(name, value) is { } fault)
        {
            return fault;
        }

        var target = WebhookTargets.OriginOf(url);
        _fields.TryAdd(target, new(StringComparer.OrdinalIgnoreCase));
        return _fields[target].TryAdd(name, value) ? null : "An earlier line has the same receiver and header; remove one of them";
    }
}
