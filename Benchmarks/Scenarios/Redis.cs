using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Compares <c>CL.THROTTLE</c> on a node, a silo and a cluster of three silos with a token bucket in Lua, and with <c>INCR</c>, which
/// limits nothing. All servers share the machine with the load generator, redis-benchmark.
/// </summary>
internal static class Redis
{
    private const string Node = "one node";
    private const string Lua = "Lua on Redis";
    private const string Incr = "`INCR` on Redis";
    private const string Garnet = "`INCR` on Garnet";

    // This is the usual token bucket in Lua: two fields of a hash, the server's time, and a time to live.
    private const string Script = """
        local state = redis.call('HMGET', KEYS[1], 'tokens', 'at')
        local capacity, rate, cost = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
        local time = redis.call('TIME')
        local now = tonumber(time[1]) + tonumber(time[2]) / 1000000
        local tokens = capacity
        if state[1] then
          tokens = math.min(capacity, tonumber(state[1]) + (now - tonumber(state[2])) * rate)
        end
        local allowed = 0
        if tokens >= cost then
          allowed = 1
          tokens = tokens - cost
        end
        redis.call('HSET', KEYS[1], 'tokens', tokens, 'at', now)
        redis.call('PEXPIRE', KEYS[1], math.ceil((capacity - tokens) / rate * 1000) + 1)
        return {allowed, math.floor(tokens)}
        """;

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Pipeline, keys", Node, Lua, Incr, Garnet);
        if (Servers.IsMissing("redis-benchmark", out var reason))
        {
            table.Skip("everything", reason);
            return;
        }

        using var servers = new Servers();
        var asked = new List<Func<Load, Contender>>
        {
            Throttle("one silo", await servers.StartClusterAsync(1)),
            Throttle("three silos", await servers.StartClusterAsync(3)),
            Throttle(Node, await servers.StartNodeAsync()),
        };
        await AddPeersAsync(asked, servers, table);
        foreach (var load in (Load[])[new(1, 10_000), new(16, 10_000), new(64, 10_000), new(16, 1), new(16, 10_000, IsFull: false)])
        {
            await table.AddAsync(load.ToString(), asked.Select(make => make(load)));
        }
    }

    private static async Task AddPeersAsync(List<Func<Load, Contender>> asked, Servers servers, Comparison table)
    {
        if (Servers.IsMissing("redis-server", out var reason) || Servers.IsMissing("redis-cli", out reason))
        {
            table.Skip("Redis", reason);
        }
        else
        {
            var redis = await servers.StartRedisAsync();
            var script = (await InstalledPrograms.RunAsync("redis-cli", "-p", ServerProcess.Text(redis.RedisPort), "SCRIPT", "LOAD", Script)).Trim();
            asked.Add(load => RedisBenchmark.Ask(
                Lua, redis, load.Pipeline, load.Keys, ["EVALSHA", script, "1", $"lua:{load.Key}", .. load.IsFull ? new[] { "1000000", "1000000", "1" } : ["1000000000", "0.016666", "1"]]));
            asked.Add(load => RedisBenchmark.Ask(Incr, redis, load.Pipeline, load.Keys, "INCR", $"incr:{load.Key}"));
        }

        if (Servers.IsMissing("garnet-server", out reason))
        {
            table.Skip("Garnet", reason);
        }
        else
        {
            var garnet = await servers.StartGarnetAsync();
            asked.Add(load => RedisBenchmark.Ask(Garnet, garnet, load.Pipeline, load.Keys, "INCR", $"incr:{load.Key}"));
        }
    }

    private static Func<Load, Contender> Throttle(string name, RunningServer server) => load => RedisBenchmark.Ask(
        name, server, load.Pipeline, load.Keys, ["CL.THROTTLE", load.Key, .. load.IsFull ? new[] { "999999", "1000000", "1" } : ["999999999", "1", "60"]]);

    /// <summary>The commands that redis-benchmark sends.</summary>
    /// <param name="Pipeline">The number of commands that a connection sends at once.</param>
    /// <param name="Keys">The number of keys, chosen at random.</param>
    /// <param name="IsFull">Whether each bucket is full again before its next command. If not, it never becomes full.</param>
    private sealed record Load(int Pipeline, int Keys, bool IsFull = true)
    {
        public string Key => Keys == 1 ? "key" : "key:__rand_int__";

        public override string ToString() =>
            FormattableString.Invariant($"{Pipeline}, {(Keys == 1 ? "one" : $"{Keys:N0} random")}{(IsFull ? "" : ", buckets that owe")}");
    }
}
