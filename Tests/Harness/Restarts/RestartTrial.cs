using System.Collections.Concurrent;

namespace Throttle.Tests.Harness.Restarts;

/// <summary>Stops and kills real servers on one store, while innocent and greedy clients ask.</summary>
internal sealed class RestartTrial(List<TrialServer> servers, TrialClients clients)
{
    private const int KillsOfLoop = 3;

    private static readonly (string Name, bool NeedsCluster, Func<RestartTrial, Task> Cause)[] All =
    [
        ("restart", false, trial => trial.RestartAllAsync()),
        ("scale to zero", true, trial => trial.ScaleToZeroAsync()),
        ("rolling restart", true, trial => trial.RollAsync()),
        ("kill", false, trial => trial.KillAsync(1)),
        ("crash loop", false, trial => trial.KillAsync(KillsOfLoop)),
        ("kill during the snapshot", false, trial => trial.KillDuringSnapshotAsync()),
    ];

    private readonly ConcurrentQueue<TimeSpan> _stops = [];
    private int _crashes;

    public static string[] Events => Array.ConvertAll(All, each => each.Name);

    /// <param name="kind">One of <see cref="TrialStore.Kinds"/>.</param>
    /// <param name="events">Some of <see cref="Events"/>. A single server leaves out those that need a cluster.</param>
    /// <param name="log">Receives the lines of the servers.</param>
    public static async Task<List<RestartFigures>> RunAsync(string kind, string[] events, TextWriter log)
    {
        await using var store = new TrialStore(kind);
        await store.StartAsync(TrialClients.Rules, servers: 2);
        var chosen = Array.FindAll(All, each => events.Contains(each.Name) && (store.Servers.Count > 1 || !each.NeedsCluster));
        var figures = new List<RestartFigures>();
        foreach (var (name, _, cause) in chosen)
        {
            // A purge ends the presumption of an earlier kill, so that strict clients get their burst.
            await store.Servers[0].Client.SendAsync(HttpMethod.Post, "/v1/rules/strict/purge");
            await log.WriteLineAsync($"# {kind}: {name}");
            figures.Add(await new RestartTrial(store.Servers, new(name, store.Servers)).MeasureAsync(cause, log));
        }

        return figures;
    }

    private async Task<RestartFigures> MeasureAsync(Func<RestartTrial, Task> cause, TextWriter log)
    {
        await clients.ExhaustAsync();
        var linesBefore = servers.ConvertAll(server => server.Log.Length);
        using var ending = new CancellationTokenSource();
        var asking = clients.RunAsync(ending.Token);
        await clients.WaitForAnswersAsync();
        await cause(this);
        await SettleAsync();
        await ending.CancelAsync();
        await asking;

        var logs = servers.Select((server, i) => server.Log[linesBefore[i]..]).ToList();
        logs.ForEach(lines => log.WriteLine(string.Join('\n', lines)));
        return clients.Sum(_crashes) with
        {
            StopSeconds = _stops.DefaultIfEmpty().Max().TotalSeconds,
            LogLines = logs.Max(lines => lines.Length),
            LinesWithKeys = logs.Sum(lines => lines.Count(line => line.Contains(TrialClients.Mark, StringComparison.Ordinal))),
        };
    }

    private async Task SettleAsync()
    {
        await clients.ExhaustAsync();
        await clients.WaitForAnswersAsync();
    }

    private async Task StopAsync(TrialServer server) => _stops.Enqueue(await server.StopAsync());

    private Task StartAllAsync() => Task.WhenAll(servers.Select(server => server.StartAsync()));

    private async Task RestartAllAsync()
    {
        await Task.WhenAll(servers.Select(StopAsync));
        await StartAllAsync();
    }

    private async Task ScaleToZeroAsync()
    {
        foreach (var server in servers)
        {
            await StopAsync(server);
        }

        await StartAllAsync();
    }

    private async Task RollAsync()
    {
        foreach (var server in servers)
        {
            await StopAsync(server);
            await server.StartAsync();
        }
    }

    /// <summary>Kills the servers in turn. After a rolling restart or a kill, the next one has most of the shards.</summary>
    private async Task KillAsync(int times)
    {
        for (var left = times; left > 0; left--)
        {
            var victim = servers[times == 1 ? 0 : left % servers.Count];
            await victim.KillAsync();
            _crashes++;
            await (servers.Count > 1 ? SettleAsync() : Task.CompletedTask);
            await victim.StartAsync();
            await SettleAsync();
        }
    }

    private async Task KillDuringSnapshotAsync()
    {
        await Task.WhenAll(servers.Skip(1).Select(StopAsync));
        await servers[0].FillAsync("open", keys: 30_000);
        await servers[0].KillDuringSnapshotAsync();
        _crashes++;
        await StartAllAsync();
    }
}
