using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Service = Throttle.Remote.Protocol.Throttle;

namespace Throttle.Remote.Asking;

/// <summary>The connection to one server. It goes to one IP address of the server's name, while TLS and the Host header keep the name.</summary>
internal sealed class ServerChannel : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly IPAddress? _ip;

    /// <param name="address">The address that the application has given.</param>
    /// <param name="ip">One of its IP addresses; null behind a forward proxy, which resolves the name itself.</param>
    /// <param name="settings">The settings of the client.</param>
    public ServerChannel(Uri address, IPAddress? ip, AskSettings settings)
    {
        (Address, _ip) = (address, ip);
        _channel = GrpcChannel.ForAddress(address, new()
        {
            HttpHandler = new SocketsHttpHandler
            {
                // With a callback, gRPC also leaves reconnecting to its caller. Its own pauses grow to two minutes.
                ConnectCallback = ConnectAsync,
                ConnectTimeout = settings.Patience,
                SslOptions = settings.SslOptions,

                // The connection to a server that has vanished is dropped, although it stays open.
                KeepAlivePingDelay = TimeSpan.FromSeconds(15),
                KeepAlivePingTimeout = settings.Patience,

                // A proxy allows few streams on each connection.
                EnableMultipleHttp2Connections = true,
            },
            DisposeHttpClient = true,

            // The rules that fail closed come in one message.
            MaxReceiveMessageSize = null,
        });
        Client = new(_channel);
    }

    public Uri Address { get; }

    public Service.ThrottleClient Client { get; }

    public void Dispose() => _channel.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(_ip is null ? context.DnsEndPoint : (EndPoint)new IPEndPoint(_ip, Address.Port), cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
