using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Testing;

/// <summary>Makes gRPC calls that are almost right: their messages are changed, or the HTTP/2 frames around them.</summary>
/// <param name="seed">The same seed makes the same calls.</param>
/// <param name="method">The method to call, such as <c>package.Service/Method</c>.</param>
/// <param name="messages">Messages that the method understands.</param>
public sealed class ChangedCalls(int seed, string method, IReadOnlyList<byte[]> messages)
{
    /// <summary>The number of frames in a connection.</summary>
    public const int Frames = 4;

    private readonly Random _random = new(seed);
    private readonly Mutator _mutator = new(new Random(seed), []);

    /// <summary>
    /// Returns a message with changed bytes, which is seldom right, or one that is right, but unusual: two messages in one, with fields that the method
    /// does not know.
    /// </summary>
    public byte[] NextMessage() => _random.Next(2) == 0
        ? _mutator.Next(messages)
        : [.. UnknownField(), .. messages[_random.Next(messages.Count)], .. UnknownField(), .. messages[_random.Next(messages.Count)], .. UnknownField()];

    /// <summary>Returns everything that a client sends on a connection with one call: SETTINGS, HEADERS, DATA and PING, with some bytes changed.</summary>
    public byte[] NextConnection()
    {
        var message = NextMessage();
        byte[] call = [0, .. Number(message.Length, 4), .. message];
        List<byte> frames = [.. Frame(4, 0, 0, []), .. Frame(1, 4, 1, Fields()), .. Frame(0, 1, 1, call), .. Frame(6, 0, 0, new byte[8])];
        for (var changes = _random.Next(0, 6); changes > 0; changes--)
        {
            frames[_random.Next(frames.Count)] = (byte)_random.Next(256);
        }

        return [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. frames];
    }

    /// <summary>Sends a connection's bytes to a port of this machine, and reads until the server closes the connection.</summary>
    /// <exception cref="TimeoutException">The server leaves the connection open.</exception>
    public static async Task ConnectAsync(int port, byte[] connection)
    {
        // Closing without a farewell frees the client's port at once. There are too few ports for a million connections.
        using var client = new TcpClient { LingerState = new(enable: true, seconds: 0) };
        await client.ConnectAsync(IPAddress.Loopback, port);
        var stream = client.GetStream();
        try
        {
            await stream.WriteAsync(connection);
            client.Client.Shutdown(SocketShutdown.Send);
            var answer = new byte[4096];
            while (await stream.ReadAsync(answer).AsTask().WaitAsync(Patience.OfTest) > 0)
            {
            }
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // The server has closed the connection first.
        }
    }

    private static byte[] Frame(byte type, byte flags, int stream, byte[] content) => [.. Number(content.Length, 3), type, flags, .. Number(stream, 4), .. content];

    /// <summary>A field of a message with a random number from 16 to 2047, and a value of any of the four forms.</summary>
    private byte[] UnknownField()
    {
        var (number, form) = (_random.Next(16, 2048), _random.Next(4) switch { 0 => 0, 1 => 1, 2 => 2, _ => 5 });
        var key = (number << 3) | form;
        var value = new byte[form switch { 0 => 1, 1 => 8, 2 => _random.Next(128), _ => 4 }];
        _random.NextBytes(value);
        value = form switch { 0 => [(byte)(value[0] & 0x7f)], 2 => [(byte)value.Length, .. value], _ => value };
        return [(byte)((key & 0x7f) | 0x80), (byte)(key >> 7), .. value];
    }

    /// <summary>A header field that is not compressed.</summary>
    private static byte[] Field(string name, string value) => [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    private static byte[] Number(int value, int bytes) => [.. Enumerable.Range(0, bytes).Select(i => (byte)((value >> (8 * (bytes - 1 - i))) & 0xff))];

    private byte[] Fields() =>
    [
        0x83, 0x86, .. Field(":path", $"/{method}"), .. Field(":authority", "127.0.0.1"), .. Field("content-type", "application/grpc"), .. Field("te", "trailers"),
    ];
}
