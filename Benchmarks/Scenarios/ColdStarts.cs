using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Three new silos under full load. Then one restarts and a fourth joins, under half of the warm load.</summary>
internal static class ColdStarts
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable(
            "Server", "First 20 s, requests/s", "Warm", "Ratio", "By `on-error`", "Restart and join, requests/s", "By `on-error`");
        if (Servers.IsMissing("redis-server", out var reason))
        {
            table.Notes.Add($"Not measured: {reason}.");
            return;
        }

        foreach (var variant in ServerVariant.AllOf(session).Where(variant => !variant.IsLongTail))
        {
            using var servers = variant.CreateServers();
            session.AddRow(table, [variant.Describe("three silos"), .. await MeasureAsync(servers, session.Effort)]);
        }
    }

    private static async Task<string[]> MeasureAsync(TrafficServers servers, Effort effort)
    {
        var redis = await servers.StartRedisAsync();
        var silos = await servers.StartThreeAsync(redis);
        var target = new TrafficTarget(silos[0]);
        var (cold, _) = await target.RunAsync(Workload.Warm, First);
        await target.RunAsync(Workload.Warm, effort.Scale(seconds: 50));
        var (warm, _) = await target.RunAsync(Workload.Warm, effort.Scale(seconds: 10));
        var failedAtStart = await TrafficServers.UndecidedAsync(silos[0]);

        var served = await LoadUntilAsync(target, warm / 2, RestartAndJoinAsync());
        var failedLater = await TrafficServers.UndecidedAsync(silos[0]) - failedAtStart;
        return [$"{cold:N0}", $"{warm:N0}", $"{cold / warm:N2}×", $"{failedAtStart:N0}", $"{served:N0}", $"{failedLater:N0}"];

        async Task RestartAndJoinAsync()
        {
            await servers.StopAsync(silos[2]);
            for (var started = 0; started < 2; started++)
            {
                await servers.StartAsync(redis);
                await Task.Delay(effort.Scale(seconds: 30), TimeProvider.System);
            }
        }
    }

    /// <summary>Sends requests at a rate, catches up after a delay, and returns the rate that was served.</summary>
    private static async Task<double> LoadUntilAsync(TrafficTarget target, double rate, Task end)
    {
        var before = target.Asked;
        var watch = Stopwatch.StartNew();
        var load = target.LoadOf(Workload.Warm);
        load.Pause = () => TimeSpan.FromSeconds((target.Asked - before) / rate) - watch.Elapsed;
        var answers = await load.RunAsync(() => end.IsCompleted ? null : target.NextKey(Workload.Warm));
        await end;
        return answers / watch.Elapsed.TotalSeconds;
    }
}
