using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Benchmarks.Measuring;
using Throttle.Core;
using Throttle.Core.Time;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Server;
using Throttle.Silo;
using Throttle.Testing;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Starts a server with a data folder once a day, on a virtual clock. Each day has new keys under a daily quota.</summary>
internal static class Restarts
{
    private const int Keys = 2_000;
    private const int Count = 10;

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(Session session)
    {
        using var folder = new TempFolder();
        folder.Write("rules.yaml", "{ version: 1, rules: [{ id: daily, key: user, limit: { algorithm: fixed-window, limit: 5, calendar: day } }] }");
        var days = new List<(int Stored, long Bytes)>();
        for (var day = 0; day <= Count; day++)
        {
            session.Progress($"{day} restarts");
            days.Add((await RunDayAsync(folder, day), new FileInfo(folder.PathOf("throttle.db")).Length));
        }

        var table = session.AddTable(["Restarts", .. days.Select((_, day) => $"{day}")]);
        table.Rows.Add(["keys so far", .. days.Select((_, day) => $"{(day + 1) * Keys:N0}")]);
        table.Rows.Add(["stored buckets", .. days.Select(day => $"{day.Stored:N0}")]);
        table.Rows.Add(["database, KiB", .. days.Select(day => $"{day.Bytes / 1024:N0}")]);
    }

    private static async Task<int> RunDayAsync(TempFolder folder, int day)
    {
        var builder = new ServerBuilder(new SiloEngine(() => IPAddress.Loopback, hasCommonClock: true));
        builder.Bind(folder.Root, new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Grpc:Port"] = "0",
            ["Log"] = "Throttle=Warning Throttle.Grains=Warning",
            ["Rules"] = folder.PathOf("rules.yaml"),
            ["Cluster:Data"] = folder.Root,
            ["Cluster:GatewayPort"] = "0",
            ["Buckets:AnswerTimeout"] = "1m",
        });
        builder.Options.VirtualClock = new DateTimeOffset(2026, 1, 1 + day, 12, 0, 0, TimeSpan.Zero);
        await using var server = await builder.StartAsync();

        // The day passes while the server runs. After a stop of a day, the sweep would first doubt the clock.
        ((VirtualTimeProvider)server.Services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains)).Advance(TimeSpan.FromDays(1));
        await Parallel.ForAsync(0, Keys, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (key, stop) => await server.Throttle.AcquireAsync([("user", $"{day:00}-{key}")], cancellationToken: stop));
        await Task.Delay(IdleTime, TimeProvider.System);
        var stored = await server.Services.GetRequiredService<IRecords>().PagesAsync(new(RecordNames.Bucket, RecordNames.TokenGrain, ""), CancellationToken.None)
            .Select(page => page.Count).SumAsync();
        await server.StopAsync();
        return stored;
    }
}
