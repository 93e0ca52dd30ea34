using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Testing;
using Throttle.Tests.Harness.Restarts;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Shows what restarts and kills cost clients, and what the snapshot costs a restart.</summary>
internal static class Deployments
{
    private const int Buckets = 1_000_000;

    private const string SlowRule = """
        version: 1
        rules:
          - { id: slow, key: [user], limit: { algorithm: token-bucket, capacity: 10, refill: 1/h }, durability: memory }
        """;

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable(
            "Store", "Event", "Innocent requests", "Refused", "Uncounted", "Excess, `allow`", "Excess, `deny`", "Longest stop, s", "Log lines");
        foreach (var kind in TrialStore.Kinds)
        {
            session.Progress(kind);
            foreach (var row in await RestartTrial.RunAsync(kind, RestartTrial.Events, TextWriter.Null))
            {
                table.Rows.Add([
                    kind, row.Event, $"{row.Innocent:N0}", $"{row.Refused}", $"{row.Uncounted}", $"{row.Excess}", $"{row.StrictExcess}",
                    row.StopSeconds > 0 ? $"{row.StopSeconds:0.0}" : "", $"{row.LogLines}"]);
            }
        }
    }

    public static async Task MeasureSnapshotAsync(Session session)
    {
        var table = session.AddTable("Store", "Buckets restored", "Stop, empty", "Stop, filled", "Start, empty", "Start, filled");
        foreach (var kind in TrialStore.Kinds)
        {
            session.Progress(kind);
            await using var store = new TrialStore(kind);
            await store.StartAsync(SlowRule, servers: 1);
            var server = store.Servers[0];
            var empty = await RestartAsync(server);
            await Task.WhenAll(server.FillAsync("user", Buckets / 2), server.FillAsync("user", Buckets / 2));
            var stored = await CountAsync(server);
            var filled = await RestartAsync(server);
            await Eventually.IsTrueAsync(async () => await CountAsync(server) >= stored, "all shards are open");
            table.Rows.Add([kind, $"{stored:N0}", $"{empty.Stop:0.0} s", $"{filled.Stop:0.0} s", $"{empty.Start:0.0} s", $"{filled.Start:0.0} s"]);
        }
    }

    private static async Task<(double Stop, double Start)> RestartAsync(TrialServer server)
    {
        var stop = await server.StopAsync();
        var began = Stopwatch.GetTimestamp();
        await server.StartAsync();
        return (stop.TotalSeconds, Stopwatch.GetElapsedTime(began).TotalSeconds);
    }

    private static async Task<long> CountAsync(TrialServer server)
    {
        var cluster = await server.Client.GetAsync("/v1/cluster");
        return cluster!.Value.GetProperty("nodes")[0].GetProperty("buckets").GetInt64();
    }
}
