using System.Data.Common;

namespace Throttle.Remote;

/// <summary>The servers of a client: <c>http://a:8081,http://b:8081</c>, or <c>Endpoint=http://a:8081;Token=secret</c>.</summary>
internal sealed record ConnectionString(IReadOnlyList<Uri> Addresses, string? Token = null)
{
    // The spelling of other gRPC clients.
    private const string DnsScheme = "dns:///";

    /// <summary>Whether a text is the name of a connection string in the configuration.</summary>
    public static bool IsName(string? text) => text is { Length: > 0 } && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <exception cref="ArgumentException">The text has neither form. The message never shows the token.</exception>
    public static ConnectionString Parse(string? address)
    {
        var text = address ?? "";
        if (!text.Contains('=', StringComparison.Ordinal))
        {
            return new(ParseList(text));
        }

        // A URL with a query.
        if (text.Split('=')[0].Contains('?', StringComparison.Ordinal))
        {
            return new([ParseUrl(text)]);
        }

        var parts = new DbConnectionStringBuilder { ConnectionString = text };
        var hasToken = parts.TryGetValue("Token", out var token);
        return parts.TryGetValue("Endpoint", out var endpoint) && parts.Count == (hasToken ? 2 : 1) && endpoint is string list && !list.Contains('=', StringComparison.Ordinal)
            ? new(ParseList(list), (string?)token)
            : throw new ArgumentException("The connection string has other parts than expected; use Endpoint=http://127.0.0.1:8081, and optionally ;Token=TOKEN.", nameof(address));
    }

    /// <exception cref="ArgumentException">The text is not a URL with http or https.</exception>
    public static Uri ParseUrl(string address) =>
        Uri.TryCreate(address.StartsWith(DnsScheme, StringComparison.OrdinalIgnoreCase) ? $"http://{address[DnsScheme.Length..]}" : address, UriKind.Absolute, out var url)
        && url.Scheme is "http" or "https"
            ? url!
            : throw new ArgumentException($"The address is '{address}'; use a URL such as http://127.0.0.1:8081.", nameof(address));

    /// <summary>The hosts and ports, for logs.</summary>
    public override string ToString() => string.Join(", ", Addresses.Select(address => address.Authority));

    private static Uri[] ParseList(string text) =>
        [.. text.Split([',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).DefaultIfEmpty(text).Select(ParseUrl).Distinct()];
}
