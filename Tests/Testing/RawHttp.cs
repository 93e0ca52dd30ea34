using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Testing;

/// <summary>HTTP requests byte by byte, which a client that minds its manners would not send.</summary>
public static class RawHttp
{
    /// <summary>Sends a request to a port of this machine and reads the answer to its end.</summary>
    /// <param name="port">The port.</param>
    /// <param name="requestLine">The request line without the protocol.</param>
    /// <param name="fields">Header fields, as lines.</param>
    /// <returns>The status, and the answer's whole text.</returns>
    public static Task<(int Status, string Text)> SendAsync(int port, string requestLine, params IEnumerable<string> fields) =>
        SendAsync(port, Encoding.UTF8, requestLine, fields);

    /// <summary>Sends a request in an encoding. With Latin-1, each character is one byte.</summary>
    public static async Task<(int Status, string Text)> SendAsync(
        int port, Encoding encoding, string requestLine, params IEnumerable<string> fields)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, port);
        var request = $"{requestLine} HTTP/1.1\r\n{string.Concat(fields.Select(field => field + "\r\n"))}Connection: close\r\n\r\n";
        await connection.GetStream().WriteAsync(encoding.GetBytes(request));
        using var reader = new StreamReader(connection.GetStream());
        var text = await reader.ReadToEndAsync();
        return (int.Parse(text.AsSpan("HTTP/1.1 ".Length, 3), CultureInfo.InvariantCulture), text);
    }
}
