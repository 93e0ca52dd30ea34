using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Tests.Server.Webhooks;

/// <summary>A receiver whose test decides about each connection and each byte. It keeps all connections open.</summary>
internal sealed class RawReceiver : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<Socket> _connections = [];

    public RawReceiver() => _listener.Start();

    public string Url => $"http://{_listener.LocalEndpoint}";

    public async Task AcceptAsync() => _connections.Add(await _listener.AcceptSocketAsync().WaitAsync(Patience.OfTest));

    /// <summary>Reads a request with the body "x" from the newest connection, and answers it.</summary>
    public async Task AnswerAsync(string head)
    {
        var buffer = new byte[4096];
        var length = 0;
        while (!buffer.AsSpan(0, length).EndsWith("\r\n\r\nx"u8))
        {
            var read = await _connections[^1].ReceiveAsync(buffer.AsMemory(length)).AsTask().WaitAsync(Patience.OfTest);
            Assert.True(read > 0, "The sender has closed the connection.");
            length += read;
        }

        await _connections[^1].SendAsync(Encoding.ASCII.GetBytes($"{head}\r\nContent-Length: 0\r\n\r\n"));
    }

    public void Dispose()
    {
        _connections.ForEach(connection => connection.Dispose());
        _listener.Dispose();
    }
}
