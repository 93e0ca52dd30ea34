using System.Net;
using System.Net.Sockets;

namespace Throttle.Server.Hosting;

/// <summary>Checks a port before a server listens on it.</summary>
internal static class Ports
{
    /// <summary>Binds the address and releases it again.</summary>
    /// <returns><see cref="SocketError.Success"/> if the address is free; otherwise the error.</returns>
    public static SocketError Probe(IPEndPoint endPoint)
    {
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(endPoint);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }
}
