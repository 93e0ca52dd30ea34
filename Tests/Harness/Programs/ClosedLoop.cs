using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Tests.Harness.Programs;

/// <summary>Connections that each send a group of requests and wait for the answers. Unlike other load generators, it lets the caller choose the keys.</summary>
/// <param name="port">The server's port on 127.0.0.1.</param>
/// <param name="request">The request, with <see cref="Key"/> in it.</param>
/// <param name="pipeline">The number of requests in a group.</param>
/// <param name="lengthOf">Returns the length of the first answer in some bytes; 0 if it is incomplete.</param>
internal sealed class ClosedLoop(int port, string request, int pipeline, Func<ReadOnlySpan<byte>, int> lengthOf)
{
    /// <summary>Marks the place of the key's number.</summary>
    public const string Key = "############";

    public int Connections { get; set; } = 50;

    /// <summary>The number of requests in a group.</summary>
    public int Pipeline { get; set; } = pipeline;

    /// <summary>Receives each answer with its key, on any thread.</summary>
    public Action<long, ReadOnlySpan<byte>>? OnAnswer { get; set; }

    /// <summary>Returns the time for which a connection waits before its next group, if that is positive.</summary>
    public Func<TimeSpan>? Pause { get; set; }

    public static ClosedLoop Redis(int port, params string[] command) =>
        new(port, $"*{command.Length}\r\n{string.Concat(command.Select(word => $"${word.Length}\r\n{word}\r\n"))}", 16, RespLength);

    public static ClosedLoop Http(int port, string body) =>
        new(port, $"POST /v1/acquire HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}", 1, HttpLength);

    public static Func<long?> Each(long keys, long step = 1)
    {
        var last = -step;
        return () => Interlocked.Add(ref last, step) is var key && key < keys ? key : null;
    }

    /// <summary>Returns the length of the first value of the Redis protocol; 0 if it is incomplete.</summary>
    public static int RespLength(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        for (var open = 1; open > 0; open--)
        {
            if (at >= bytes.Length || bytes[at..].IndexOf((byte)'\n') is not (> 0 and var line))
            {
                return 0;
            }

            var kind = (char)bytes[at];
            var count = kind is '*' or '$' && Utf8Parser.TryParse(bytes[(at + 1)..], out int number, out _) ? number : -1;
            open += kind == '*' ? Math.Max(0, count) : kind == '-' ? throw new InvalidOperationException(Encoding.UTF8.GetString(bytes.Slice(at, line))) : 0;
            at += line + 1 + (kind == '$' && count >= 0 ? count + 2 : 0);
        }

        return at <= bytes.Length ? at : 0;
    }

    /// <summary>Sends requests until there is no next key, and returns their number.</summary>
    public async Task<long> RunAsync(Func<long?> nextKey) => (await Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => Task.Run(() => AskAsync(nextKey))))).Sum();

    private static int HttpLength(ReadOnlySpan<byte> bytes) =>
        bytes.IndexOf("\r\n\r\n"u8) is > 0 and var head && Utf8Parser.TryParse(bytes[(bytes.IndexOf("Content-Length: "u8) + 16)..], out int body, out _)
        && bytes.Length >= head + 4 + body ? head + 4 + body : 0;

    private async Task<long> AskAsync(Func<long?> nextKey)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var (group, place) = (Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(request, Pipeline))), request.IndexOf(Key, StringComparison.Ordinal));
        var (keys, buffer) = (new long[Pipeline], new byte[Pipeline * 4096]);
        for (long sent = 0; ;)
        {
            if (Pause?.Invoke() is { Ticks: > 0 } pause)
            {
                await Task.Delay(pause, TimeProvider.System);
            }

            var count = 0;
            for (; count < Pipeline && nextKey() is { } key; count++)
            {
                Utf8Formatter.TryFormat(keys[count] = key, group.AsSpan((count * request.Length) + place), out _, new('D', (byte)Key.Length));
            }

            if (count == 0)
            {
                return sent;
            }

            // A server may read the rest of a long group only after its first answers are read.
            var sending = socket.SendAsync(group.AsMemory(0, count * request.Length));
            for (var (answered, start, end) = (0, 0, 0); answered < count;)
            {
                end += await socket.ReceiveAsync(buffer.AsMemory(end)) is > 0 and var read ? read : throw new IOException($"The server on port {port} closed the connection.");
                for (; lengthOf(buffer.AsSpan(start..end)) is > 0 and var length; start += length, answered++, sent++)
                {
                    OnAnswer?.Invoke(keys[answered], buffer.AsSpan(start, length));
                }
            }

            await sending;
        }
    }
}
