using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>The addresses at which the silos of a cluster reach one another.</summary>
/// <param name="Silo">The address at which other silos reach this one.</param>
/// <param name="Primary">The address of the first silo, which keeps the list of members in memory; null if storage keeps the list.</param>
internal sealed record MemberAddresses(IPEndPoint Silo, IPEndPoint? Primary)
{
    private const int DefaultPrimaryPort = 11_111;

    /// <summary>Whether no other silo may join this one.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Whether this silo is the primary.</summary>
    public bool IsPrimary => Silo.Equals(Primary);

    /// <summary>The address on which the silo port and the gateway port listen: the loopback address, or any address.</summary>
    public IPAddress ListenAddress => IPAddress.IsLoopback(Silo.Address) ? Silo.Address
        : Silo.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any
        : IPAddress.Any;

    /// <summary>Resolves the configured names, and finds the addresses that the options leave out.</summary>
    /// <param name="options">The configured addresses and ports.</param>
    /// <param name="hasStore">Whether storage keeps the list of members.</param>
    /// <param name="isAlone">Whether this silo is the only one, whatever its port.</param>
    /// <param name="findAddress">Finds the address at which others reach this machine.</param>
    /// <param name="cancellationToken">Cancels the name resolution.</param>
    /// <exception cref="ServerStartException">A name has no address, or two addresses contradict each other. The exception lists all
    /// faults.</exception>
    public static async Task<MemberAddresses> FindAsync(
        MemberOptions options, bool hasStore, bool isAlone, Func<IPAddress> findAddress, CancellationToken cancellationToken)
    {
        var faults = new List<string>();
        var primary = options.Primary is { } text ? await ReadEndPointAsync(text, cancellationToken).ConfigureAwait(false) : null;
        var advertised = options.AdvertisedAddress is { } name ? await ResolveAsync(name, cancellationToken).ConfigureAwait(false) : null;
        if (options.Primary is not null && primary is null)
        {
            faults.Add($"Cluster:Primary (--primary) is '{options.Primary}'; use a host and a port from 1 to 65535, such as 127.0.0.1:11111.");
        }

        if (options.AdvertisedAddress is not null && (advertised is null || advertised.Equals(IPAddress.Any) || advertised.Equals(IPAddress.IPv6Any)))
        {
            faults.Add($"Cluster:AdvertisedAddress (--advertised-address) is '{options.AdvertisedAddress}'; use an IP address at which other silos can reach this machine, or a host name for it.");
        }

        ThrowIfAny(faults);
        advertised ??= !hasStore && (primary is null || IPAddress.IsLoopback(primary.Address)) ? IPAddress.Loopback : findAddress();
        if (primary is not null && IPAddress.IsLoopback(primary.Address) != IPAddress.IsLoopback(advertised))
        {
            faults.Add(
                $"Cluster:Primary (--primary) is '{primary}' and Cluster:AdvertisedAddress (--advertised-address) is '{advertised}': "
                + "one of them works only on its own machine; use two addresses of the same network.");
        }

        ThrowIfAny(faults);
        var silo = new IPEndPoint(advertised, options.SiloPort);
        primary ??= new IPEndPoint(advertised, DefaultPrimaryPort);
        var first = isAlone ? silo : primary;
        return new(silo, hasStore ? null : first) { IsAlone = isAlone };
    }

    private static void ThrowIfAny(List<string> faults)
    {
        if (faults.Count > 0)
        {
            throw new ServerStartException(faults);
        }
    }

    private static async Task<IPEndPoint?> ReadEndPointAsync(string text, CancellationToken cancellationToken)
    {
        // An IPv6 address contains colons, so the port follows the last one.
        var colon = text.LastIndexOf(':');
        return colon > 0
            && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port > 0
            && await ResolveAsync(text[..colon].Trim('[', ']'), cancellationToken).ConfigureAwait(false) is { } address
                ? new IPEndPoint(address, port)
                : null;
    }

    private static async Task<IPAddress?> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        try
        {
            var found = await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
            return found.FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork) ?? found.FirstOrDefault();
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return null;
        }
    }
}
