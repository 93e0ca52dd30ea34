using System.Diagnostics;
using System.Text.Json;
using Throttle.Benchmarks.Measuring;
using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;
using Throttle.Testing;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Moves balances through every installed store with the built command, and checks that all of them arrive unchanged.</summary>
internal static class Backups
{
    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable("Store", "Buckets", "Import", "Peak memory", "Export", "Peak memory");
        foreach (var count in session.Effort.Rounds < Effort.Full.Rounds ? new[] { 10_000, 100_000 } : [100_000, 1_000_000])
        {
            using var folder = new TempFolder();
            await using var redis = RedisServer.Missing is null ? await RedisServer.StartAsync() : null;
            await using var postgres = PostgresServer.Missing is null ? await PostgresServer.StartAsync() : null;
            var file = folder.PathOf("export.jsonl");
            await File.WriteAllLinesAsync(file, Lines(count).Select(line => JsonSerializer.Serialize(line, ExportJson.Default.ExportLine)));
            var expected = Digest(file);
            (string Name, string Option, string? Address)[] stores =
                [("SQLite", "--data", folder.PathOf("data")), ("Redis", "--redis", redis?.ConnectionString), ("PostgreSQL", "--postgres", postgres?.ConnectionString)];
            foreach (var (name, option, address) in stores.Where(store => store.Address is not null))
            {
                session.Progress($"{count:N0} buckets, {name}");
                var import = await MeasureAsync("import", file, option, address!);
                File.Delete(file);
                var export = await MeasureAsync("export", file, option, address!);
                table.Rows.Add(Digest(file) == expected ? [name, $"{count:N0}", .. import, .. export] : throw new InvalidOperationException($"{name} has changed the records."));
            }
        }
    }

    private static long Digest(string file) => File.ReadLines(file).Sum(line => (long)line.GetHashCode(StringComparison.Ordinal));

    private static IEnumerable<ExportLine> Lines(int count)
    {
        var (rule, now) = (LimitBy.Credits("prepaid", count, 0, "customer"), TimeProvider.System.GetUtcNow().UtcTicks);
        var limit = LimitWire.From(rule.Limit);
        yield return new() { Format = ExportLine.FormatName, Version = ExportLine.LatestVersion };
        for (var i = 1; i <= count; i++)
        {
            var name = RecordNames.OfBucket(rule, $"customer-{i}");
            var record = new BucketRecord { Limit = limit, State = Bucket.CreateWith(rule.Limit, i, now).Save(), RulesVersion = 1, WrittenAt = now };
            yield return new() { State = name.State, Grain = name.Type, Key = name.Key, Value = OfflineStore.Codec.Write(name, record) };
        }

        yield return new() { Records = count };
    }

    /// <summary>Runs the command, and returns its duration and its peak resident memory.</summary>
    private static async Task<string[]> MeasureAsync(params string[] arguments)
    {
        var (began, peak) = (Stopwatch.GetTimestamp(), 0L);
        using var process = Process.Start(new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "throttle.dll"), .. arguments]) { RedirectStandardOutput = true })!;
        while (!process.HasExited)
        {
            try
            {
                process.Refresh();
                peak = Math.Max(peak, process.PeakWorkingSet64);
            }
            catch (InvalidOperationException)
            {
                // The process has just ended.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }

        return process.ExitCode == 0
            ? [$"{Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s", $"{peak / 1e6:0} MB"]
            : throw new InvalidOperationException($"throttle {arguments[0]} has ended with {process.ExitCode}.");
    }
}
