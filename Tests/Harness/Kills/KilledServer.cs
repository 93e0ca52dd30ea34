using System.Diagnostics;
using System.Net;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Kills;

/// <summary>A server that keeps its data in a folder of its own, and is killed again and again while it works.</summary>
internal sealed class KilledServer : IDisposable
{
    private const int SigKill = 9;
    private const int Quotas = 3;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MostWork = TimeSpan.FromSeconds(1);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("throttle-kills-");
    private readonly IPEndPoint _endpoint = new(IPAddress.Loopback, FreePorts.Take());
    private readonly KillFigures _figures = new();
    private readonly ServerClient _client;
    private readonly WorkLoad _work;
    private readonly Random _random;

    private KilledServer(int seed)
    {
        _random = new(seed);
        _client = new(new($"http://{_endpoint}"));
        _work = new(_client);
        File.WriteAllText(RuleFile, $$"""
            version: 1
            rules:
              - { id: quota, key: [user], limit: { algorithm: fixed-window, limit: {{QuotaLoad.Limit}}, window: 1d, anchor: first-use }, on-error: deny }
              - { id: quick, key: [client], limit: { algorithm: token-bucket, capacity: {{RateLoad.Capacity}}, refill: {{RateLoad.PerSecond}}/s }, on-error: deny }
              - id: work
                key: [box]
                limit: { algorithm: queue, capacity: 100, drain: 20/s }
                deliver: { url: "{{_work.Url}}", timeout: 5s, attempts: 100, backoff: 100ms }
              - id: bulk
                key: [box]
                limit: { algorithm: queue, capacity: 1000, drain: 1/d }
                deliver: { url: "http://127.0.0.1:1/" }
            """);
    }

    private string RuleFile => Path.Combine(_folder.FullName, "rules.yaml");

    private string DataFolder => Path.Combine(_folder.FullName, "data");

    private string Database => Path.Combine(DataFolder, "throttle.db");

    /// <summary>Starts a server without data, kills it so many times under load, and compares everything with what was acknowledged.</summary>
    public static async Task<KillFigures> RunAsync(int kills, int seed)
    {
        using var server = new KilledServer(seed);
        await server.RunAsync(kills);
        return server._figures;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _work.Dispose();
        _client.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task RunAsync(int kills)
    {
        ILoad[] loads = [.. Enumerable.Range(0, Quotas).Select(i => new QuotaLoad(_client, $"{i}", new(_random.Next()))), new RateLoad(_client), new EditLoad(_client), _work];
        using var ending = new CancellationTokenSource();
        var running = Task.WhenAll(loads.Select(load => Task.Run(() => load.RunAsync(ending.Token), CancellationToken.None)));
        for (var kill = 0; kill < kills; kill++)
        {
            using var process = Launch();
            var moment = kill == 0 ? KillMoment.Creating : _random.Next(10) switch { 0 => KillMoment.Starting, 1 => KillMoment.Copying, _ => KillMoment.Working };
            await WaitForAsync(moment, process);
            process.Send(SigKill);
            await process.WaitForExitAsync();
            _figures.Kills[moment] = _figures.Kills.GetValueOrDefault(moment) + 1;
        }

        using var last = Launch();
        await StartedAsync(last);
        await Until(() => Array.TrueForAll(loads, load => load.HasBegun));
        await ending.CancelAsync();
        await running;
        foreach (var load in loads)
        {
            await load.FinishAsync(_figures);
        }

        _figures.Damaged += Directory.GetFiles(DataFolder, "*.damaged-*").Length;
    }

    private ServerProcess Launch() => ServerProcess.Launch(
        "dotnet", Path.Combine(AppContext.BaseDirectory, "throttle.dll"), "serve",
        "--data", DataFolder, "--rules", RuleFile, "--urls", $"http://{_endpoint}", "--redis-port", "0", "--grpc-port", "0", "--gateway-port", "0");

    private async Task WaitForAsync(KillMoment moment, ServerProcess process)
    {
        switch (moment)
        {
            case KillMoment.Creating:
                await Until(() => File.Exists(Database) || process.HasEnded);
                await Task.Delay(_random.Next(30) * Poll, TimeProvider.System);
                break;
            case KillMoment.Starting:
                await Task.Delay(_random.NextDouble() * TimeSpan.FromSeconds(_figures.StartSeconds.DefaultIfEmpty(1).Max()), TimeProvider.System);
                break;
            case KillMoment.Copying:
                await StartedAsync(process);
                var before = File.GetLastWriteTimeUtc(Database);
                var filling = FillLogAsync();
                await Until(() => File.GetLastWriteTimeUtc(Database) != before || filling.IsCompleted);
                break;
            default:
                await StartedAsync(process);
                await Task.Delay(_random.NextDouble() * MostWork, TimeProvider.System);
                break;
        }
    }

    /// <summary>Writes several megabytes, after which SQLite copies its log into the database.</summary>
    private async Task FillLogAsync()
    {
        const int itemsOfOneQueue = 16;
        var payload = new string('x', 60_000);
        var isThere = true;
        for (var item = 0; item < 10 * itemsOfOneQueue && isThere; item++)
        {
            var queue = $"{_figures.StartSeconds.Count}-{item / itemsOfOneQueue}";
            isThere = await _client.SendAsync(HttpMethod.Post, $"/v1/queues/bulk/{queue}?id={item}", payload) is not null;
        }
    }

    private async Task StartedAsync(ServerProcess process)
    {
        var start = Stopwatch.GetTimestamp();
        await process.WaitUntilReadyAsync(_endpoint);
        _figures.StartSeconds.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
    }

    private static async Task Until(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(Poll, TimeProvider.System);
        }
    }
}
