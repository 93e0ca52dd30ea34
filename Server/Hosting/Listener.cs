using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Throttle.Core.Certificates;

namespace Throttle.Server.Hosting;

/// <summary>An address on which a server listens.</summary>
public sealed class Listener
{
    /// <summary>The values of an option with the address of a listener, in words that follow "use".</summary>
    internal const string Allowed = "a port from 1 to 65535, an address with one such as 0.0.0.0:6380, or 0 for none";

    private readonly string _asked;
    private readonly int _port;
    private readonly Action<KestrelServerOptions, Action<ListenOptions>> _listen;
    private readonly Action<ListenOptions>? _configure;
    private ListenOptions? _opened;

    /// <summary>Creates a listener for a protocol other than HTTP.</summary>
    /// <param name="protocol">The protocol or the clients, in words that follow "for", such as "the Redis protocol".</param>
    /// <param name="endPoint">The address. Port 0 chooses a free port.</param>
    /// <param name="option">The command-line option that changes the address.</param>
    /// <param name="configure">Sets the handler of the connections.</param>
    public Listener(string protocol, IPEndPoint endPoint, string option, Action<ListenOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        (Protocol, Option, IsLoopback) = (protocol, option, IPAddress.IsLoopback(endPoint.Address));
        (_asked, _port) = ($"{endPoint}", endPoint.Port);
        _configure = configure;
        _listen = (kestrel, opened) => kestrel.Listen(endPoint, opened);
    }

    /// <summary>Creates a listener of the HTTP server. <see cref="NodeAddresses"/> has already checked the address.</summary>
    internal Listener(string url)
    {
        (Protocol, Option, IsLoopback, IsHttp) = ("HTTP", "--urls", LoopbackHosts.IsLoopbackUrl(url), true);
        IsEncrypted = url.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        var address = BindingAddress.Parse(url);
        (_asked, _port) = (url, address.IsUnixPipe ? 0 : address.Port);
        _listen = (kestrel, opened) => ListenHttp(kestrel, address, opened);
    }

    /// <summary>The protocol or the clients, in words that follow "for".</summary>
    public string Protocol { get; }

    /// <summary>The command-line option that changes the address.</summary>
    public string Option { get; }

    /// <summary>Whether only this machine can reach the address.</summary>
    public bool IsLoopback { get; }

    /// <summary>Whether the listener belongs to the HTTP server.</summary>
    public bool IsHttp { get; }

    /// <summary>Whether the connections are encrypted with the server's certificate.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Whether the connections speak HTTP/2 from the first byte on, as gRPC does.</summary>
    public bool IsHttp2 { get; init; }

    /// <summary>Whether the answers take so little time that threads of sockets can give them, see <see cref="SocketThreads"/>.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Whether the server also starts without this address, if the port is in use.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The address. After the start it contains the actual port.</summary>
    public string Address => _opened is null ? _asked : IsHttp ? $"{_opened}" : $"{_opened.IPEndPoint}";

    /// <summary>The address of the socket with its actual port; null before the start, and for a Unix socket.</summary>
    public IPEndPoint? EndPoint => _opened?.IPEndPoint;

    /// <summary>Returns the message for a port that is in use.</summary>
    /// <param name="address">The address.</param>
    /// <param name="protocol">The protocol or the clients, in words that follow "for".</param>
    /// <param name="option">The command-line option that changes the address.</param>
    public static string InUse(string address, string protocol, string option) =>
        $"Cannot listen on {address} for {protocol}: the port is in use. Choose another with {option}.";

    /// <summary>Reads a port on the loopback address, an address with a port, or 0 for none.</summary>
    /// <param name="text">The text to read.</param>
    /// <param name="endPoint">The address, or null for none, if the method returns true.</param>
    internal static bool TryParse(string text, out IPEndPoint? endPoint)
    {
        endPoint = null;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            endPoint = port is > 0 and <= IPEndPoint.MaxPort ? new(IPAddress.Loopback, port) : null;
            return port is >= 0 and <= IPEndPoint.MaxPort;
        }

        // An address without a port is not valid. An IPv6 address needs brackets, because its last part could otherwise be the port.
        if (!text.Contains("]:", StringComparison.Ordinal) && text.Count(c => c == ':') != 1)
        {
            return false;
        }

        var named = text.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase) ? "127.0.0.1" + text["localhost".Length..] : text;
        return IPEndPoint.TryParse(named, out endPoint) && endPoint.Port != 0;
    }

    /// <summary>Leaves out each optional listener whose port is in use, by another program or by another listener of this server.</summary>
    internal static IReadOnlyList<Listener> WithoutTaken(IReadOnlyList<Listener> all) =>
        [.. all.Where(listener => !listener.IsOptional || (all.Count(other => other._port == listener._port) == 1 && listener.IsFree()))];

    /// <summary>Adds the address to the server.</summary>
    /// <param name="kestrel">The server.</param>
    /// <param name="certificate">The certificate for an encrypted listener.</param>
    /// <param name="configureHttp">Adds to the handler of the connections, if they speak HTTP.</param>
    internal void Open(KestrelServerOptions kestrel, CertificateFiles? certificate, Action<ListenOptions> configureHttp) => _listen(kestrel, opened =>
    {
        _opened = opened;
        if (IsEncrypted)
        {
            opened.UseCertificate(certificate!, IsHttp || IsHttp2);
        }

        _configure?.Invoke(opened);
        if (IsHttp2)
        {
            opened.Protocols = HttpProtocols.Http2;
        }

        if (IsHttp || IsHttp2)
        {
            configureHttp(opened);
        }
    });

    /// <summary>Returns the message for a port that is in use if this address caused the exception; otherwise null.</summary>
    internal string? FaultOf(Exception e) =>
        e is IOException { InnerException: AddressInUseException } && _opened is not null && e.Message.Contains($"{_opened}:", StringComparison.Ordinal)
            ? InUse(_asked, Protocol, Option)
            : null;

    private bool IsFree() => Ports.Probe(IPEndPoint.Parse(_asked)) == SocketError.Success;

    private static void ListenHttp(KestrelServerOptions kestrel, BindingAddress address, Action<ListenOptions> configure)
    {
        if (address.IsUnixPipe)
        {
            kestrel.ListenUnixSocket(address.UnixPipePath, configure);
        }
        else if (string.Equals(address.Host, "localhost", StringComparison.OrdinalIgnoreCase))
        {
            kestrel.ListenLocalhost(address.Port, configure);
        }
        else if (IPAddress.TryParse(address.Host, out var ip))
        {
            kestrel.Listen(ip, address.Port, configure);
        }
        else
        {
            kestrel.ListenAnyIP(address.Port, configure);
        }
    }
}
