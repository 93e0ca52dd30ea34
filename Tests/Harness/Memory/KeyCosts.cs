using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Upkeep;
using Throttle.Server;
using Throttle.Silo;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Memory;

/// <summary>Counts the bytes that a key or a call costs. The server runs in this process, which must do nothing else.</summary>
internal static class KeyCosts
{
    public const string Row = "sleeping-row";
    public const string FirstRequest = "first-request";
    public const string GrainCall = "grain-call";
    public const string RequestWithId = "request-with-id";
    public const string WithLongTail = "-long-tail";

    private const int Rounds = 5;

    public static string[] All => [Row, Row + WithLongTail, FirstRequest, FirstRequest + WithLongTail, GrainCall, RequestWithId];

    /// <summary>Returns the bytes for each key, of one of the costs in <see cref="All"/>.</summary>
    public static async Task<double> CountAsync(string cost, int keys)
    {
        var isLongTail = cost.EndsWith(WithLongTail, StringComparison.Ordinal);
        var bytes = await (cost switch
        {
            GrainCall => OfGrainCallsAsync(keys),
            RequestWithId => OfRequestsWithIdsAsync(keys),
            Row or Row + WithLongTail => KeptAsync(keys, isLongTail),
            _ => MeasureAsync("api", isLongTail, (_, send) => AllocatedAsync(keys, send)),
        });
        return bytes / (double)keys;
    }

    public static long Heap()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return GC.GetTotalMemory(forceFullCollection: true);
    }

    /// <summary>Returns the bytes that new keys with a burst limit and a quota allocate. The least of some rounds leaves out background work.</summary>
    private static async Task<long> AllocatedAsync(int keys, Func<int, Task> send)
    {
        var least = long.MaxValue;
        for (var round = 0; round < Rounds; round++)
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await send(keys / Rounds);
            least = Math.Min(least, GC.GetTotalAllocatedBytes(precise: true) - before);
        }

        return least * Rounds;
    }

    private static Task<long> OfGrainCallsAsync(int calls) => MeasureAsync("one", isLongTail: false, (services, _) =>
    {
        var bucket = services.GetRequiredService<IGrainFactory>().GetGrain<ITokenBucketGrain>("one/42");
        return AllocatedAsync(calls, async count =>
        {
            for (var i = 0; i < count; i++)
            {
                await bucket.AcquireAsync();
            }
        });
    });

    private static async Task<long> OfRequestsWithIdsAsync(int requests)
    {
        await using var throttle = new LocalThrottle(LimitBy.TokenBucket("one", requests, "1/s", "user"));
        var sent = 0;
        return await AllocatedAsync(requests, async count =>
        {
            for (var i = 0; i < count; i++)
            {
                await throttle.AcquireAsync(new ThrottleRequest([("user", "42"), ("plan", "pro")]) { Id = new($"{sent++}") });
            }
        });
    }

    /// <summary>Returns the bytes that sleeping buckets keep, with their keys of 12 characters.</summary>
    private static Task<long> KeptAsync(int keys, bool isLongTail) => MeasureAsync("slow", isLongTail, async (services, send) =>
    {
        var before = await HeapAfterAsync(keys);
        return await HeapAfterAsync(keys) - before;

        async Task<long> HeapAfterAsync(int more)
        {
            await send(more);

            // A sweep checks at least this many rows.
            for (var rows = 0; rows < 4 * keys; rows += 1_000)
            {
                await services.GetRequiredService<RowSweep>().SweepAsync();
            }

            return Heap();
        }
    });

    private static async Task<long> MeasureAsync(string kind, bool isLongTail, Func<IServiceProvider, Func<int, Task>, Task<long>> measure)
    {
        using var folder = new TempFolder();
        folder.Write("rules.yaml", TrafficRules.Yaml);
        var (builder, port, sent) = (new ServerBuilder(new SiloEngine(() => IPAddress.Loopback)), FreePorts.Take(), 0L);
        builder.Bind(folder.Root, new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = $"{port}",
            ["Grpc:Port"] = "0",
            ["Log"] = "Throttle=Error Throttle.Grains=Error",
            ["Rules"] = folder.PathOf("rules.yaml"),
            ["Cluster:Data"] = folder.Root,
            ["Cluster:GatewayPort"] = "0",
            ["Buckets:AnswerTimeout"] = "1m",
            ["Buckets:LongTail"] = $"{isLongTail}",
        });
        await using var server = await builder.StartAsync();

        // The sweep of the store allocates by the time that passes, not by the requests.
        await server.Services.GetRequiredService<RecordSweep>().StopAsync();

        // The server behaves as if it had many activations already.
        server.Services.GetRequiredService<IOptions<BucketGrainOptions>>().Value.FewActivations = 0;
        var load = ClosedLoop.Redis(port, TrafficRules.Acquire(kind));
        load.Connections = 16;
        var bytes = await measure(server.Services, keys =>
        {
            var next = ClosedLoop.Each(keys);
            return load.RunAsync(() => next() is null ? null : Interlocked.Increment(ref sent));
        });
        await server.StopAsync();
        return bytes;
    }
}
