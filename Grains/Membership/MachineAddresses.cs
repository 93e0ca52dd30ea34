using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Throttle.Grains.Membership;

/// <summary>Finds the addresses at which other machines may reach this one.</summary>
internal static class MachineAddresses
{
    public static List<Network> ListNetworks() =>
    [
        .. NetworkInterface.GetAllNetworkInterfaces()
            .Where(n => n.OperationalStatus == OperationalStatus.Up && n.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(n => n.GetIPProperties())
            .Select(n => new Network(
                n.GatewayAddresses.Any(g => !g.Address.Equals(IPAddress.Any) && !g.Address.Equals(IPAddress.IPv6Any)),
                [.. n.UnicastAddresses.Select(a => a.Address)])),
    ];

    /// <summary>
    /// Returns the IPv4 addresses, or the IPv6 addresses if there are none. If any network has a gateway, only networks with a gateway count.
    /// </summary>
    public static List<IPAddress> Of(IReadOnlyList<Network> networks)
    {
        var leading = networks.Any(n => n.LeadsOut) ? networks.Where(n => n.LeadsOut) : networks;
        var usable = leading.SelectMany(n => n.Addresses).Where(IsUsable).Distinct().ToList();
        var found = usable.Where(a => a.AddressFamily == AddressFamily.InterNetwork).ToList();
        return found.Count > 0 ? found : usable;
    }

    private static bool IsUsable(IPAddress address) =>
        !IPAddress.IsLoopback(address)
        && !address.IsIPv6LinkLocal
        && !(address.AddressFamily == AddressFamily.InterNetwork && address.GetAddressBytes() is [169, 254, ..]);

    /// <summary>A network to which this machine is connected.</summary>
    /// <param name="LeadsOut">Whether the network has a gateway.</param>
    /// <param name="Addresses">The addresses of this machine in the network.</param>
    public sealed record Network(bool LeadsOut, IReadOnlyList<IPAddress> Addresses);
}
