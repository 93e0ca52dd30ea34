using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// The proxies that are trusted to name the client. Each proxy adds the address of its caller at the end of <c>X-Forwarded-For</c> or
/// <c>Forwarded</c>. The list is read from its end, and only as far as trusted proxies wrote it: a client can send anything before that.
/// </summary>
/// <remarks>
/// A connection without an address (a Unix socket, a test server) counts as one of this machine. An entry that is not an address ends the
/// reading, and the client is then the proxy that wrote it. So do an element of <c>Forwarded</c> that is malformed, and one whose <c>for</c> is
/// missing, <c>unknown</c> or hidden (<c>_x</c>).
/// </remarks>
public sealed class TrustedProxies
{
    /// <summary>The most proxies that can be counted on.</summary>
    public const int MaxCount = 100;

    private readonly int? _count;
    private readonly ImmutableArray<IPNetwork> _networks;

    /// <summary>Trusts proxies by their number, by their addresses, or by both.</summary>
    /// <param name="count">
    /// The number of trusted proxies in a row, 0 to <see cref="MaxCount"/>; null for any number within the networks. Without networks, every request
    /// must come through that many proxies: a client that reaches the application directly could claim any address.
    /// </param>
    /// <param name="networks">The addresses of proxies; none for any address.</param>
    /// <exception cref="ArgumentOutOfRangeException">The count is out of range.</exception>
    public TrustedProxies(int? count, params IEnumerable<IPNetwork> networks)
    {
        ArgumentNullException.ThrowIfNull(networks);
        if (count is < 0 or > MaxCount)
        {
            throw new ArgumentOutOfRangeException(nameof(count), count, $"count is {count}; use 0 to {MaxCount}.");
        }

        _count = count;
        _networks = [.. networks.Select(Plain)];
    }

    /// <summary>No proxies: the client is the one that is connected.</summary>
    public static TrustedProxies None { get; } = new(0);

    /// <summary>Proxies on this machine: 127.0.0.0/8 and ::1.</summary>
    public static TrustedProxies Loopback { get; } = Parse(["127.0.0.0/8", "::1"]);

    /// <summary>Loopback, private and link-local addresses, and those of carrier-grade NAT.</summary>
    internal static TrustedProxies Private { get; } = Parse(
        "127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10", "::1", "fc00::/7", "fe80::/10");

    /// <summary>Reads addresses and networks, such as <c>10.0.0.0/8</c>, <c>192.168.1.7</c>, <c>fd00::/8</c>; or the single word <c>none</c>.</summary>
    /// <exception cref="FormatException">A text cannot be read; the message names it and the allowed forms.</exception>
    public static TrustedProxies Parse(params IEnumerable<string> networks)
    {
        ArgumentNullException.ThrowIfNull(networks);
        var all = networks.ToList();
        return all is ["none"] || all.Count == 0 ? None : new(null, all.ConvertAll(ParseNetwork));
    }

    /// <summary>Whether the direct caller is a trusted proxy.</summary>
    public bool IsTrusted(IPAddress? connected) => Trusts(Plain(connected), 0);

    /// <summary>The client's address: that of the direct caller, or the one that a trusted proxy names.</summary>
    /// <param name="connected">The address of the direct caller; null for this machine.</param>
    /// <param name="headers">The header fields of the request.</param>
    /// <param name="fields">The fields that the proxies write.</param>
    /// <returns>The address, without a zone. An IPv4 address stays one if it was written as an IPv6 address.</returns>
    public IPAddress ClientOf(IPAddress? connected, IHeaderDictionary headers, ProxyFields fields = ProxyFields.Any) =>
        ReadsForwarded(headers, fields)
            ? ClientOf(connected, headers["Forwarded"], ForwardedElement.LastComma, TryForwarded)
            : ClientOf(connected, headers["X-Forwarded-For"], list => list.LastIndexOf(','), TryEntry);

    /// <summary>Whether <c>Forwarded</c> counts for a request, and not <c>X-Forwarded-…</c>.</summary>
    public static bool ReadsForwarded(IHeaderDictionary headers, ProxyFields fields)
    {
        ArgumentNullException.ThrowIfNull(headers);
        return fields == ProxyFields.Forwarded
            || (fields == ProxyFields.Any
                && !headers.ContainsKey("X-Forwarded-For") && !headers.ContainsKey("X-Forwarded-Host") && !headers.ContainsKey("X-Forwarded-Proto"));
    }

    private delegate int LastComma(ReadOnlySpan<char> list);

    private delegate bool TryAddress(ReadOnlySpan<char> entry, [NotNullWhen(true)] out IPAddress? address);

    private IPAddress ClientOf(IPAddress? connected, StringValues lines, LastComma lastComma, TryAddress tryAddress)
    {
        var client = Plain(connected);
        var hop = 0;
        for (var line = lines.Count - 1; line >= 0; line--)
        {
            var rest = lines[line].AsSpan();
            while (!rest.IsEmpty)
            {
                if (!Trusts(client, hop))
                {
                    return client;
                }

                var comma = lastComma(rest);
                if (!tryAddress(rest[(comma + 1)..].Trim(), out var next))
                {
                    return client;
                }

                (client, hop) = (next, hop + 1);
                rest = comma < 0 ? default : rest[..comma];
            }
        }

        return client;
    }

    private static bool TryEntry(ReadOnlySpan<char> entry, [NotNullWhen(true)] out IPAddress? address) => NormalForm.TryEndPoint(entry, out address);

    private static bool TryForwarded(ReadOnlySpan<char> entry, [NotNullWhen(true)] out IPAddress? address)
    {
        address = null;
        return ForwardedElement.TryParse(entry, out var element) && element.TryAddress(out address);
    }

    private static IPNetwork ParseNetwork(string text)
    {
        var isAddress = !text.Contains('/', StringComparison.Ordinal);
        if (isAddress && NormalForm.TryAddress(text, out var address))
        {
            return new IPNetwork(address, address.GetAddressBytes().Length * 8);
        }

        return !isAddress && IPNetwork.TryParse(text, out var network)
            ? network
            : throw new FormatException($"'{text}' is not a trusted proxy; use addresses and networks such as 192.168.1.7, 10.0.0.0/8 or fd00::/8, or none.");
    }

    private static IPAddress Plain(IPAddress? address) => address is null ? IPAddress.Loopback : NormalForm.AddressOf(address);

    private static IPNetwork Plain(IPNetwork network) =>
        network.BaseAddress.IsIPv4MappedToIPv6 && network.PrefixLength >= 96
            ? new IPNetwork(network.BaseAddress.MapToIPv4(), network.PrefixLength - 96)
            : network;

    private bool Trusts(IPAddress address, int hop)
    {
        if (hop >= (_count ?? int.MaxValue))
        {
            return false;
        }

        foreach (var network in _networks)
        {
            if (network.Contains(address))
            {
                return true;
            }
        }

        return _networks.IsEmpty && _count is not null;
    }

    /// <inheritdoc/>
    public override string ToString() => (_count, _networks.IsEmpty) switch
    {
        (0, _) => "none",
        (null, _) => string.Join(' ', _networks),
        (_, true) => string.Create(CultureInfo.InvariantCulture, $"{_count} in a row"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{_count} in a row of {string.Join(' ', _networks)}"),
    };
}
