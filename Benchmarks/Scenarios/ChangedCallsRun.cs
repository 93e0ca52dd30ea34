using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Server.Envoy.Protocol;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Sends a gRPC server changed messages and changed HTTP/2 frames, a million of each, and watches its memory. Each pass sends the same ones again. So
/// the first pass creates every bucket, and memory that still grows after it is lost.
/// </summary>
internal static class ChangedCallsRun
{
    private const int Passes = 5;
    private const int Callers = 16;
    private const int MessagesOfAPass = 200_000;
    private const string Service = "envoy.service.ratelimit.v3.RateLimitService";
    private const string Name = "ShouldRateLimit";

    private static readonly byte[][] Messages =
    [
        .. new[]
        {
            """{"domain":"test","descriptors":[{"entries":[{"key":"user","value":"1"}]}],"hitsAddend":3}""",
            """{"domain":"test","descriptors":[{"entries":[{"key":"user","value":"2"}],"hitsAddend":"0"},{"entries":[{"key":"other"}]}]}""",
            """{"domain":"test","descriptors":[{"entries":[{"key":"user","value":"3"}],"limit":{"requestsPerUnit":10,"unit":"MINUTE"}}]}""",
            """{"domain":"throttle","descriptors":[{"entries":[{"key":"user","value":"4"}],"hitsAddend":"9223372036854775807"}]}""",
        }.Select(json => RateLimitRequest.Parser.ParseJson(json).ToByteArray()),
    ];

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable("Pass", "Messages", "Answered", "Refused as invalid", "Anything else", "Frames", "Connections left open", "Memory of the server");
        using var servers = new Servers();
        var server = await servers.StartEnvoyNodeAsync();
        using var channel = GrpcChannel.ForAddress($"http://127.0.0.1:{ServerProcess.Text(server.GrpcPort)}");
        for (var pass = 1; pass <= Passes; pass++)
        {
            session.Progress($"pass {pass} of {Passes}");
            var counts = new Counts();
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(channel.CreateCallInvoker(), seed: caller, counts))));
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => ConnectAsync(server.GrpcPort, seed: caller, counts))));
            table.Rows.Add([
                ServerProcess.Text(pass), Text(counts.Answered + counts.Invalid + counts.Other), Text(counts.Answered), Text(counts.Invalid), Text(counts.Other),
                Text(counts.Frames), Text(counts.LeftOpen), FormattableString.Invariant($"{server.Megabytes:N0} MB"),
            ]);
        }
    }

    private static async Task CallAsync(CallInvoker server, int seed, Counts counts)
    {
        var calls = new ChangedCalls(seed, $"{Service}/{Name}", Messages);
        var bytes = Marshallers.Create<byte[]>(value => value, value => value);
        var method = new Method<byte[], byte[]>(MethodType.Unary, Service, Name, bytes, bytes);
        for (var i = 0; i < MessagesOfAPass / Callers; i++)
        {
            try
            {
                using var call = server.AsyncUnaryCall(method, null, default, calls.NextMessage());
                await call;
                Interlocked.Increment(ref counts.Answered);
            }
            catch (RpcException e)
            {
                Interlocked.Increment(ref e.StatusCode == StatusCode.InvalidArgument ? ref counts.Invalid : ref counts.Other);
            }
        }
    }

    private static async Task ConnectAsync(int port, int seed, Counts counts)
    {
        var calls = new ChangedCalls(seed, $"{Service}/{Name}", Messages);
        for (var i = 0; i < MessagesOfAPass / Callers / ChangedCalls.Frames; i++)
        {
            try
            {
                await ChangedCalls.ConnectAsync(port, calls.NextConnection());
            }
            catch (TimeoutException)
            {
                Interlocked.Increment(ref counts.LeftOpen);
            }

            Interlocked.Add(ref counts.Frames, ChangedCalls.Frames);
        }
    }

    private static string Text(long count) => count.ToString("N0", CultureInfo.InvariantCulture);

    private sealed class Counts
    {
        public long Answered;
        public long Invalid;
        public long Other;
        public long Frames;
        public long LeftOpen;
    }
}
