using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Throttle.Benchmarks.Programs;

/// <summary>
/// Sends requests at a fixed rate, whether or not earlier ones were answered. The response time of a request starts at the instant at which
/// it was due. A pause of the server therefore counts for every request that was due during the pause.
/// </summary>
/// <param name="port">The server's port on 127.0.0.1.</param>
/// <param name="requests">The requests to send in turn.</param>
/// <param name="isWhole">Tells whether the received bytes are a complete answer.</param>
internal sealed class OpenLoop(int port, byte[][] requests, OpenLoop.IsWhole isWhole)
{
    private const int Connections = 32;
    private static readonly long TimestampsPerMicrosecond = Stopwatch.Frequency / 1_000_000;

    /// <summary>Tells whether the received bytes are a complete answer.</summary>
    public delegate bool IsWhole(ReadOnlySpan<byte> received);

    /// <summary>Sends requests for some time.</summary>
    /// <returns>The response times in microseconds.</returns>
    public async Task<long[]> RunAsync(int perSecond, TimeSpan time)
    {
        var each = (int)(perSecond * time.TotalSeconds / Connections);
        var start = Stopwatch.GetTimestamp() + (Stopwatch.Frequency / 20);

        // Each connection has a thread of its own, which wakes up at once. Tasks on two processors do not.
        var all = await Task.WhenAll(Enumerable.Range(0, Connections).Select(c => Task.Factory.StartNew(
            () => Send(c, each, start, Stopwatch.Frequency / (double)perSecond), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        return [.. all.SelectMany(latencies => latencies)];
    }

    private long[] Send(int connection, int count, long start, double interval)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(IPAddress.Loopback, port);
        var buffer = new byte[4096];
        var latencies = new long[count];
        for (var i = 0; i < count; i++)
        {
            var place = ((long)i * Connections) + connection;
            var due = start + (long)(place * interval);
            SleepUntil(due);
            socket.Send(requests[place % requests.Length]);
            for (var received = 0; received == 0 || !isWhole(buffer.AsSpan(0, received));)
            {
                var read = socket.Receive(buffer, received, buffer.Length - received, SocketFlags.None);
                received += read > 0 ? read : throw new InvalidOperationException($"The server on port {port} closed the connection.");
            }

            latencies[i] = (Stopwatch.GetTimestamp() - due) / TimestampsPerMicrosecond;
        }

        return latencies;
    }

    private static void SleepUntil(long due)
    {
        var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due).Ticks;
        if (left > 0)
        {
            // .NET can only sleep for whole milliseconds.
            var time = new TimeSpec(left / TimeSpan.TicksPerSecond, left % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick);
            _ = NanoSleep(time, 0);
        }
    }

    [DllImport("libc", EntryPoint = "nanosleep")]
    private static extern int NanoSleep(in TimeSpec time, nint remaining);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
