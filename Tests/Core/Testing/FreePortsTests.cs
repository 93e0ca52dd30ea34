using System.Net;
using System.Net.Sockets;

namespace Throttle.Tests.Core.Testing;

public sealed class FreePortsTests
{
    [Fact]
    public void Take_APort_LeavesItToAServerAndKeepsTheClaim()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        using var server = new TcpListener(address);
        using var otherClaim = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        server.Start();

        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(() => otherClaim.Bind(address)).SocketErrorCode);
    }
}
