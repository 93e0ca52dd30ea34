using System.Net;
using System.Net.Sockets;
using Throttle.Grains.Membership;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>The port of a private silo.</summary>
/// <param name="Advertised">The address at which the others reach it.</param>
/// <param name="Listening">The address on which it listens.</param>
internal sealed record ReplicaEndpoint(IPEndPoint Advertised, IPEndPoint Listening)
{
    /// <exception cref="InvalidOperationException">The port cannot be used.</exception>
    public static async Task<ReplicaEndpoint> FindAsync(ThrottleRedisOptions options, RedisAddress redis, CancellationToken cancellationToken)
    {
        var address = options.AdvertisedAddress ?? await ChooseAsync(redis, cancellationToken).ConfigureAwait(false);
        try
        {
            var listening = Reserve(address, options.Port);
            return new(new(address, listening.Port), listening);
        }
        catch (SocketException e)
        {
            throw new InvalidOperationException($"The port {options.Port} cannot be used ({e.Message}); choose another Port, or 0 for any.");
        }
    }

    /// <summary>Orleans lets its listeners share a port, so it would not notice that another silo has this one.</summary>
    private static IPEndPoint Reserve(IPAddress address, int port)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, port));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            // The address is that of a host which forwards the port.
            socket.Bind(new IPEndPoint(address.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any, port));
        }

        return (IPEndPoint)socket.LocalEndPoint!;
    }

    private static async Task<IPAddress> ChooseAsync(RedisAddress redis, CancellationToken cancellationToken)
    {
        var own = MachineAddresses.Of(MachineAddresses.ListNetworks());
        if (own.Count <= 1)
        {
            return own.FirstOrDefault(IPAddress.Loopback);
        }

        var leading = await FindRouteAsync(redis.Options.EndPoints[0], cancellationToken).ConfigureAwait(false);
        return leading is null || IPAddress.IsLoopback(leading) ? own[0] : leading;
    }

    /// <summary>Returns the own address on the way to a server. Connecting a UDP socket sends nothing.</summary>
    private static async Task<IPAddress?> FindRouteAsync(EndPoint server, CancellationToken cancellationToken)
    {
        const int AnyPort = 6379;
        try
        {
            var address = server switch
            {
                IPEndPoint ip => ip.Address,
                DnsEndPoint dns => (await Dns.GetHostAddressesAsync(dns.Host, cancellationToken).ConfigureAwait(false))
                    .MinBy(found => found.AddressFamily),
                _ => null,
            };
            if (address is null)
            {
                return null;
            }

            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(address, AnyPort, cancellationToken).ConfigureAwait(false);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
