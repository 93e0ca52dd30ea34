using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Compares <c>CL.THROTTLE</c> on a node, a silo and a cluster of three silos with <c>INCR</c>, which
/// limits nothing. All servers share the machine with the load generator, redis-benchmark.
/// </summary>
internal static class Redis
{
    private const string Node = "one node";
    private const string Incr = "`INCR` on Redis";
    private const string Garnet = "`INCR` on Garnet";

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Pipeline, keys", Node, Incr, Garnet);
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
        if (Servers.IsMissing("redis-server", out var reason))
        {
            table.Skip("Redis", reason);
        }
        else
        {
            var redis = await servers.StartRedisAsync();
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
