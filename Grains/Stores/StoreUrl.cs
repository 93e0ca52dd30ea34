using System.Globalization;

namespace Throttle.Grains.Stores;

/// <summary>A URL of Redis or PostgreSQL, with its parts decoded. Unlike a <see cref="Uri"/>, it may have several hosts or none.</summary>
/// <param name="Scheme">The scheme, in lower case.</param>
/// <param name="Login">Nothing, one text, or the two texts around the first colon.</param>
/// <param name="Hosts">The hosts. An IPv6 address has no brackets.</param>
/// <param name="Path">The path, without its first slash.</param>
/// <param name="Parameters">The parameters of the query.</param>
internal sealed record StoreUrl(string Scheme, string[] Login, (string Name, int? Port)[] Hosts, string Path, ConnectionSetting[] Parameters)
{
    private const string Unreadable = "is a URL whose host or port cannot be read; percent-encode each '/', '?' and '@' in the password.";

    /// <summary>Reads a text that starts with one of the schemes; null for any other text.</summary>
    /// <exception cref="FormatException">The URL is faulty. The message shows no part of it.</exception>
    public static StoreUrl? Read(string text, params string[] schemes)
    {
        if (text.Trim().Split("://", 2) is not [var scheme, var rest] || !schemes.Contains(scheme, StringComparer.OrdinalIgnoreCase))
        {
            return null;
        }

        var (address, query) = Cut(rest, '?');
        var (authority, path) = Cut(address, '/');
        var at = authority.LastIndexOf('@');
        var pairs = query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => Cut(pair, '=')).ToList();

        // The text before a later '@' is probably a password, whose start would pass for a host.
        if (path.Contains('@', StringComparison.Ordinal) || pairs.Exists(pair => pair.Before.Contains('@', StringComparison.Ordinal)))
        {
            throw new FormatException(Unreadable);
        }

        var parameters = ConnectionSetting.Of(pairs.ConvertAll(pair => (Uri.UnescapeDataString(pair.Before), Uri.UnescapeDataString(pair.After))));
        return new(
            scheme.ToLowerInvariant(),
            at < 0 ? [] : Array.ConvertAll(authority[..at].Split(':', 2), Uri.UnescapeDataString),
            authority.Length == at + 1 ? [] : Array.ConvertAll(authority[(at + 1)..].Split(','), HostOf),
            Uri.UnescapeDataString(path),
            [.. parameters.Select(one => query.Contains('@', StringComparison.Ordinal) ? one with { MayBeSecret = true } : one)]);
    }

    private static (string Before, string After) Cut(string text, char separator) => text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");

    private static (string Name, int? Port) HostOf(string text)
    {
        var colon = text.LastIndexOf(':');
        var (name, port) = colon > text.LastIndexOf(']') ? (text[..colon], text[(colon + 1)..]) : (text, "");
        name = Uri.UnescapeDataString(name is ['[', .. var inner, ']'] ? inner : name);
        var isPort = ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0;

        // The host of PostgreSQL may be the folder of a socket, or be left to a parameter.
        return (name is "" or ['/', ..] || ConnectionSetting.IsHost(name)) && (isPort || port.Length == 0)
            ? (name, isPort ? number : null)
            : throw new FormatException(Unreadable);
    }
}
