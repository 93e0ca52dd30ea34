using System.Net;
using System.Net.Sockets;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>Checks that no other silo has this silo's ports.</summary>
/// <remarks>Orleans lets its listeners reuse an address. Two silos on one port would each get half of the callers.</remarks>
internal sealed class SiloPorts(MemberOptions member, IPAddress address)
{
    public string SiloPortInUse => Listener.InUse($"{address}:{member.SiloPort}", "other silos", "--silo-port");

    public string GatewayPortInUse =>
        Listener.InUse($"{address}:{member.GatewayPort}", "clients of the cluster", "--gateway-port, or 0 for none");

    /// <exception cref="ServerStartException">The port is in use.</exception>
    public void CheckSilo()
    {
        if (IsInUse(member.SiloPort))
        {
            throw new ServerStartException([SiloPortInUse]);
        }
    }

    /// <summary>Turns an optional gateway off if its port is in use, and returns a line for the banner; otherwise null.</summary>
    /// <exception cref="ServerStartException">The port is in use, and the gateway is not optional.</exception>
    public string? CheckGateway(bool isOptional)
    {
        var port = member.GatewayPort;
        if (port == 0 || !IsInUse(port))
        {
            return null;
        }

        if (!isOptional)
        {
            throw new ServerStartException([GatewayPortInUse]);
        }

        member.GatewayPort = 0;
        return $"The gateway for Orleans clients is off, because port {port} is in use; choose another with --gateway-port.";
    }

    // The start itself reports any other error.
    private bool IsInUse(int port) => Ports.Probe(new IPEndPoint(address, port)) == SocketError.AddressAlreadyInUse;
}
