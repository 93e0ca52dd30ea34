using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Client;
using Throttle.Core;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Several rules, stored quotas and a long tail of keys, beside a Lua script on Redis. An answer by <c>on-error</c> is no decision.</summary>
internal static class Traffic
{
    private const int WarmKeys = 10_000;

    // Takes a token from each of ARGV[1] buckets, or from none.
    private const string Script = """
        local clock = redis.call('TIME')
        local ms, levels = clock[1] * 1000 + clock[2] / 1000, {}
        for rule = 1, tonumber(ARGV[1]) do
          local kept = redis.call('HMGET', KEYS[1] .. rule, 'level', 'ms')
          levels[rule] = kept[1] and math.min(10000, kept[1] + ms - kept[2]) or 10000
          if levels[rule] < 1 then return 0 end
        end
        for rule, level in ipairs(levels) do
          redis.call('HSET', KEYS[1] .. rule, 'level', level - 1, 'ms', ms)
          redis.call('EXPIRE', KEYS[1] .. rule, 86400)
        end
        return 1
        """;

    public static async Task RunAsync(Session session)
    {
        var rates = session.AddTable("Server", "Traffic", "Redis protocol", "Against Lua", "Lua on Redis", "HTTP", "`IThrottle`", "Writes for 1,000");
        var others = session.AddTable("Server", "API at 2,000 requests/s: p50, ms", "p99, ms", "Lua on Redis: p50, ms", "p99, ms", "Holds/s on one key, each settled");
        if (Servers.IsMissing("redis-server", out var reason))
        {
            rates.Notes.Add($"Not measured: {reason}.");
            return;
        }

        foreach (var name in (string[])["`--data`", "three silos"])
        {
            using var servers = new TrafficServers();
            var server = await (name == "three silos" ? servers.StartThreeAsync() : servers.StartAsync(redis: null));
            var (memory, durable) = (await servers.StartRedisAsync(isDurable: false), await servers.StartRedisAsync(isDurable: true));
            using var client = await ConnectAsync(server);
            var throttle = client.Services.GetRequiredService<IThrottle>();

            // The processes compile their code, and shards move to the silos that have joined.
            var asked = 0L;
            await Ask(server, ClosedLoop.Redis(server.RedisPort, TrafficRules.Acquire("two")), () => Warm(Interlocked.Increment(ref asked)))
                .MeasureAsync(session.Effort.RoundTime * 75);
            foreach (var (traffic, kind, keyOf) in Rows())
            {
                session.Progress($"{name}, {traffic}");
                rates.Rows.Add([name, traffic, .. await MeasureAsync(session, server, throttle, kind == "api" ? durable : memory, kind, keyOf)]);
                if (traffic == "API, warm")
                {
                    others.Rows.Add([
                        name,
                        .. await TimeAsync(session, server.RedisPort, TrafficRules.Acquire("api")),
                        .. await TimeAsync(session, durable.RedisPort, await LuaAsync(durable, "api")),
                        await HoldAsync(session, server, throttle),
                    ]);
                }
            }

            await client.StopAsync();
        }
    }

    public static async Task<string[]> LuaAsync(RunningServer redis, string kind) =>
        ["EVALSHA", (await InstalledPrograms.RunAsync("redis-cli", "-p", $"{redis.RedisPort}", "script", "load", Script)).Trim(), "1", ClosedLoop.Key, kind == "one" ? "1" : "2"];

    private static (string Name, string Kind, Func<long, long> KeyOf)[] Rows() =>
    [
        ("one rule, warm", "one", Warm),
        ("two rules, warm", "two", Warm),
        ("API, warm", "api", Warm),
        ("API, Zipf over 1,000,000 keys", "api", number => Zipf(number, 1_000_000)),
        ("one rule, new keys", "one", number => 1_000_000 + number),
        ("API, new keys", "api", number => 1_000_000 + number),
    ];

    public static long Warm(long number) => number * 7919 % WarmKeys;

    /// <summary>The key of rank r comes with a probability that is proportional to 1/r. The golden ratio spreads the samples evenly.</summary>
    public static long Zipf(long number, long keys) => (long)Math.Pow(keys, number * 0.6180339887498949 % 1);

    private static async Task<IHost> ConnectAsync(RunningServer server)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(server.GatewayPort, "throttle", "throttle")).Services.AddThrottleClient();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<string[]> MeasureAsync(Session session, RunningServer server, IThrottle throttle, RunningServer redis, string kind, Func<long, long> keyOf)
    {
        var (ours, theirs, writes) = (0L, 0L, await TrafficServers.WritesAsync(server));
        var figures = await session.MeasureAsync([
            Ask(server, ClosedLoop.Redis(server.RedisPort, TrafficRules.Acquire(kind)), Next),
            Ask(redis, ClosedLoop.Redis(redis.RedisPort, await LuaAsync(redis, kind)), () => keyOf(Interlocked.Increment(ref theirs))),
            Ask(server, ClosedLoop.Http(server.HttpPort, $$$"""{"attributes":{"t":"{{{kind}}}","user":"{{{ClosedLoop.Key}}}"}}"""), Next),
            Loops.ByCallers("", 100, async _ => (await throttle.AcquireAsync([("t", kind), ("user", $"{Next():D12}")])).Rules.All(rule => rule.Error is null) ? 1 : 0, [.. server.Processes]),
        ]);
        var medians = Array.ConvertAll(figures, rounds => $"{Spread.Of(rounds).Median:N0}");
        var written = kind == "api" ? $"{1000.0 * (await TrafficServers.WritesAsync(server) - writes) / ours:N0}" : "";
        return [medians[0], Spread.Of(figures[0].Zip(figures[1], (a, b) => a / b)).AsRatio(), .. medians[1..], written];

        long Next() => keyOf(Interlocked.Increment(ref ours));
    }

    public static Contender Ask(RunningServer server, ClosedLoop load, Func<long> nextKey) => new("", server.Processes, async time =>
    {
        var (undecided, start) = (await TrafficServers.UndecidedAsync(server), Stopwatch.GetTimestamp());
        var answers = await load.RunAsync(() => Stopwatch.GetElapsedTime(start) < time ? nextKey() : null);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        return new(Math.Max(0, answers - (await TrafficServers.UndecidedAsync(server) - undecided)), seconds);
    });

    private static Task<string[]> TimeAsync(Session session, int port, string[] command) =>
        TimeAsync(port, command, Warm, 2_000, session.Effort.RoundTime * 15);

    /// <summary>Returns p50 and p99 in milliseconds, while requests arrive at a fixed rate.</summary>
    public static async Task<string[]> TimeAsync(int port, string[] command, Func<long, long> keyOf, int perSecond, TimeSpan time)
    {
        byte[][] requests = [.. Enumerable.Range(0, (int)(perSecond * time.TotalSeconds)).Select(i =>
            System.Text.Encoding.ASCII.GetBytes($"{string.Join(' ', command)}\r\n".Replace(ClosedLoop.Key, $"{keyOf(i):D12}", StringComparison.Ordinal)))];
        long[] sorted = [.. (await new OpenLoop(port, requests, received => ClosedLoop.RespLength(received) > 0).RunAsync(perSecond, time)).Order()];
        return [$"{sorted[sorted.Length / 2] / 1000.0:N2}", $"{sorted[sorted.Length * 99 / 100] / 1000.0:N2}"];
    }

    private static async Task<string> HoldAsync(Session session, RunningServer server, IThrottle throttle)
    {
        var figures = await session.MeasureAsync([Loops.ByCallers("", 50, HoldOnceAsync, [.. server.Processes])]);
        return $"{Spread.Of(figures[0]).Median:N0}";

        async ValueTask<int> HoldOnceAsync(int number)
        {
            var held = await throttle.AcquireAsync(new ThrottleRequest([("t", "hold"), ("user", "busy")], 10) { Id = new($"{Guid.NewGuid()}") { IsHold = true } });
            return held is { Error: null, Hold: { } hold } && (await throttle.SettleAsync(hold, 7))[0].Settlement is not null ? 1 : 0;
        }
    }
}
