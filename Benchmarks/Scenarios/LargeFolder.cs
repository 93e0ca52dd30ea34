using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Silo.Data;
using Throttle.Testing;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>One server on ten million stored keys: its start, a burst of these keys right afterwards, and then new keys.</summary>
internal static class LargeFolder
{
    private const int Burst = 100_000;
    private const int Starts = 3;

    public static async Task RunAsync(Session session)
    {
        var keys = 10 * session.Effort.StoredKeys;
        var table = session.AddTable(
            "Server", "Start, s", "Empty, s", "Ratio", "Burst, s", "Wrong counts", "New keys/s", "By `on-error`", "Memory, MB");
        using var filled = new TempFolder();
        FilledStore.FillFolder(filled.Root, keys);
        var file = new FileInfo(DatabaseFiles.In(filled.Root).Path);
        table.Notes.Add($"The file has {keys:N0} keys in {file.Length / 1e6:N0} MB.");
        foreach (var variant in ServerVariant.AllOf(session).Where(variant => variant is not { IsLongTail: true, Baseline: not null }))
        {
            using var servers = variant.CreateServers();
            var empty = await TimeStartsAsync(servers);
            Directory.Delete(servers.DataFolder, recursive: true);
            Directory.CreateDirectory(servers.DataFolder);
            file.CopyTo(DatabaseFiles.In(servers.DataFolder).Path);
            var large = await TimeStartsAsync(servers);
            var loaded = variant.Baseline is null ? await LoadAsync(servers, keys, session.Effort) : ["", "", "", "", ""];
            session.AddRow(table, [variant.Describe("one server"), $"{large:N1}", $"{empty:N1}", $"{large / empty:N1}×", .. loaded]);
        }
    }

    private static async Task<double> TimeStartsAsync(TrafficServers servers)
    {
        var seconds = new List<double>();
        while (seconds.Count < Starts)
        {
            var watch = Stopwatch.StartNew();
            var server = await servers.StartAsync(redis: null);
            seconds.Add(watch.Elapsed.TotalSeconds);
            await servers.StopAsync(server);
        }

        return Spread.Of(seconds).Median;
    }

    private static async Task<string[]> LoadAsync(TrafficServers servers, long keys, Effort effort)
    {
        var server = await servers.StartAsync(redis: null);
        var burst = Stopwatch.StartNew();
        var wrong = await FilledStore.CountWrongAsync(server, keys, Burst, used: 2);
        burst.Stop();
        var (rate, _) = await new TrafficTarget(server).RunAsync(Workload.NewKeys, effort.Scale(seconds: 30));
        var undecided = await TrafficServers.UndecidedAsync(server);
        return [$"{burst.Elapsed.TotalSeconds:N0}", $"{wrong:N0}", $"{rate:N0}", $"{undecided:N0}", $"{server.Megabytes:N0}"];
    }
}
