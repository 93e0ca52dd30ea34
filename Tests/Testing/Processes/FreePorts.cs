using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Throttle.Testing;

/// <summary>
/// Ports on 127.0.0.1 for servers that tests start. They lie below those that the system gives to outgoing connections, so that
/// no connection takes one before its server listens.
/// </summary>
public static class FreePorts
{
    private const int First = 10_000;
    private const int Count = 20_000;

    private static readonly ConcurrentBag<Socket> Claims = [];

    // Suites run side by side: each process begins elsewhere, and gives no port twice.
    private static int _given = Environment.ProcessId * 397 % Count;

    /// <summary>A port on which nobody listens, and that no other test process gets.</summary>
    public static int Take()
    {
        for (var tries = 0; tries < Count; tries++)
        {
            var port = First + (int)((uint)Interlocked.Increment(ref _given) % Count);
            if (TryClaim(port))
            {
                return port;
            }
        }

        throw new InvalidOperationException($"None of the ports {First} to {First + Count - 1} is free.");
    }

    /// <summary>
    /// Claims a port until this process ends, by binding the UDP port with the same number. The TCP port stays free for the server, and other test
    /// processes pass it over, also before the server listens and while it restarts.
    /// </summary>
    private static bool TryClaim(int port)
    {
        var address = new IPEndPoint(IPAddress.Loopback, port);
        var claim = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            claim.Bind(address);

            // The probe does not listen. A child process that starts now has a copy of it for a moment, which would then block the server.
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(address);
            Claims.Add(claim);
            return true;
        }
        catch (SocketException)
        {
            claim.Dispose();
            return false;
        }
    }
}
