using System.Net;
using System.Net.Sockets;

namespace Throttle.Server.Webhooks;

/// <summary>
/// Decides to which addresses webhooks may connect. Anybody who may edit rules could otherwise use the server to reach machines behind a
/// firewall. The check uses the address of the connection, not the name in the rule, because the owner of a name can change its address.
/// </summary>
/// <param name="allowed">Hosts such as <c>hooks.example.com</c> or <c>*.example.com</c>, and networks such as <c>10.1.0.0/16</c>; <c>*</c> for all.</param>
/// <param name="setting">The name of the setting that has these entries, for messages.</param>
internal sealed class WebhookTargets(IReadOnlyList<string> allowed, string setting)
{
    // The networks that the registries of special-purpose addresses (RFC 6890) do not count as global, and multicast.
    private static readonly IPNetwork[] Internal = Array.ConvertAll(
        [
            "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24",
            "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3", "::/96", "64:ff9b:1::/48", "100::/64", "2001::/23",
            "2001:db8::/32", "2002::/16", "3fff::/20", "5f00::/16", "fc00::/7", "fe80::/10", "fec0::/10", "ff00::/8",
        ],
        IPNetwork.Parse);

    /// <summary>The prefix of addresses that translate to IPv4 (RFC 6052).</summary>
    private static readonly IPNetwork Translated = IPNetwork.Parse("64:ff9b::/96");

    private readonly IPNetwork[] _networks = [.. allowed.Select(NetworkOf).OfType<IPNetwork>()];

    /// <summary>Whether an entry names a host or a network.</summary>
    public static bool IsTarget(string entry) =>
        entry is "*" || NetworkOf(entry) is not null || Uri.CheckHostName(entry.StartsWith("*.", StringComparison.Ordinal) ? entry[2..] : entry) == UriHostNameType.Dns;

    /// <summary>Returns scheme, host and port of a URL, in lower case and without a default port.</summary>
    public static string OriginOf(Uri url) => url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);

    /// <summary>Connects to a target, if this is allowed.</summary>
    /// <exception cref="HttpRequestException">The name has no address to which webhooks may connect.</exception>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(context);
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var addresses = await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
        var usable = Array.FindAll(addresses, address => IsAllowed(host, address));
        if (usable.Length == 0)
        {
            var shown = string.Join(", ", addresses.AsEnumerable());
            throw new HttpRequestException($"{host} has the address {shown}, which webhooks may not use; {setting} can allow it");
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(usable, port, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Whether webhooks may connect to an address that a host has.</summary>
    public bool IsAllowed(string host, IPAddress address)
    {
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
            : address.AddressFamily == AddressFamily.InterNetworkV6 && Translated.Contains(address) ? new(address.GetAddressBytes().AsSpan(12))
            : address;
        return Array.Exists(_networks, network => network.Contains(address))
            || allowed.Any(entry => entry is "*"
                || string.Equals(entry, host, StringComparison.OrdinalIgnoreCase)
                || (entry.StartsWith("*.", StringComparison.Ordinal) && host.EndsWith(entry[1..], StringComparison.OrdinalIgnoreCase)))
            || !Array.Exists(Internal, network => network.Contains(address));
    }

    private static IPNetwork? NetworkOf(string entry) =>
        IPNetwork.TryParse(entry, out var network) ? network
        : IPAddress.TryParse(entry, out var address) ? new(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128)
        : null;
}
