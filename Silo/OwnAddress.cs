using System.Net;
using Throttle.Grains.Membership;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>Finds the address at which other machines reach this one.</summary>
internal static class OwnAddress
{
    /// <summary>
    /// Returns the machine's only IPv4 address, or its only IPv6 address if it has no IPv4 address. If any network has a gateway, only networks with
    /// a gateway count.
    /// </summary>
    /// <exception cref="ServerStartException">The machine has no such address, or several.</exception>
    public static IPAddress Find() => Choose(MachineAddresses.ListNetworks());

    /// <summary>Chooses among the given networks as <see cref="Find"/> does.</summary>
    public static IPAddress Choose(IReadOnlyList<MachineAddresses.Network> networks)
    {
        var found = MachineAddresses.Of(networks);
        return found.Count switch
        {
            1 => found[0],
            0 => throw new ServerStartException(
                ["Cluster:AdvertisedAddress (--advertised-address) is not given, and this machine has no address that others can reach; name one."]),
            _ => throw new ServerStartException(
                [$"Cluster:AdvertisedAddress (--advertised-address) is not given, and this machine has several addresses; choose the one that other silos can reach: {string.Join(", ", found)}."]),
        };
    }
}
