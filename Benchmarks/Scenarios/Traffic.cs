using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Warm, Zipf and new keys on a filled store, in turns with a Lua script on Redis.</summary>
internal sealed class Traffic(Session session, TrafficTarget always, TrafficTarget everySecond, TrafficTarget inMemory)
{
    private const int FixedRate = 1_000;

    private readonly ResultTable _rates = session.AddTable(
        "Server", "Traffic", "Requests/s", "Lua", "Against Lua", "Against `everysec`", "CPU, µs", "Lua's CPU, µs", "Writes for 1,000");

    private readonly ResultTable _latencies = session.AddTable("Server", "p50, ms", "p99, ms", "p99.9, ms", "Memory, MB", "By `on-error`");
    private readonly TrafficClients _clients = new(session);

    public static async Task RunAsync(Session session)
    {
        if (Servers.IsMissing("redis-server", out var reason))
        {
            session.AddTable("Server").Notes.Add($"Not measured: {reason}.");
            return;
        }

        using var servers = new TrafficServers();
        var lua = await Task.WhenAll(
            LuaLimiter.StartAsync(servers, "always", session.Effort.StoredKeys),
            LuaLimiter.StartAsync(servers, "everysec", session.Effort.StoredKeys),
            LuaLimiter.StartAsync(servers, fsync: null, keys: 0));
        var traffic = new Traffic(session, lua[0], lua[1], lua[2]);
        foreach (var isCluster in (bool[])[false, true])
        {
            foreach (var variant in ServerVariant.AllOf(session))
            {
                await traffic.MeasureAsync(variant, isCluster);
            }
        }

        await traffic.AddLatencyAsync("Lua, `always`", lua[0]);
        await traffic.AddLatencyAsync("Lua, `everysec`", lua[1]);
    }

    private static string MedianOf(IEnumerable<double> values) => $"{Spread.Of(values).Median:N0}";

    private static string RatioOf(List<(double Rate, double Cost)> ours, List<(double Rate, double Cost)> theirs) =>
        Spread.Of(ours.Zip(theirs, (our, their) => our.Rate / their.Rate)).AsRatio();

    private async Task MeasureAsync(ServerVariant variant, bool isCluster)
    {
        var name = variant.Describe(isCluster ? "three silos" : "one server");
        using var servers = variant.CreateServers();
        var target = new TrafficTarget(await StartFilledAsync(servers, isCluster));

        // The processes compile their code.
        await target.RunAsync(Workload.Warm, session.Effort.Scale(seconds: isCluster ? 60 : 15));
        await AddRateAsync(name, target, Workload.Warm);
        if (variant.IsDefault)
        {
            await AddRateAsync(name, target, Workload.Warm.WithoutPipeline());
            await _clients.AddAsync(name, target);
        }

        // A silo treats rare keys differently once it has many.
        await target.RunAsync(Workload.Zipf, session.Effort.Scale(seconds: isCluster ? 30 : 15));
        await AddRateAsync(name, target, Workload.Zipf);
        if (variant.Baseline is null)
        {
            await AddRateAsync(name, target, Workload.Zipf.WithoutPipeline());
            await AddRateAsync(name, target, Workload.NewKeys);
            await AddRateAsync(name, target, Workload.NewInMemory);
            await AddLatencyAsync(name, target);
        }
    }

    private async Task<RunningServer> StartFilledAsync(TrafficServers servers, bool isCluster)
    {
        var keys = session.Effort.StoredKeys;
        RunningServer server;
        if (isCluster)
        {
            var redis = await servers.StartRedisAsync();
            await FilledStore.FillRedisAsync(redis, keys);
            server = RunningServer.Together([.. await servers.StartThreeAsync(redis), redis]);
        }
        else
        {
            FilledStore.FillFolder(servers.DataFolder, keys);
            server = await servers.StartAsync(redis: null);
        }

        var wrong = await FilledStore.CountWrongAsync(server, keys, sample: 50, used: 2);
        return wrong == 0 ? server : throw new InvalidOperationException($"The server has not found {wrong} of 50 stored keys.");
    }

    /// <summary>Lua's turns are short, so that Throttle's keys do not become idle meanwhile.</summary>
    private async Task AddRateAsync(string name, TrafficTarget target, Workload workload)
    {
        TrafficTarget[] all = workload.Kind == Workload.Api ? [target, always, everySecond] : [target, inMemory];
        var rounds = Array.ConvertAll(all, _ => new List<(double Rate, double Cost)>());
        await target.RunAsync(workload, session.Effort.Scale(seconds: 3));
        var askedBefore = target.Asked;
        var writesBefore = await TrafficServers.WritesAsync(target.Server);
        for (var turn = 0; turn < session.Effort.Rounds * all.Length; turn++)
        {
            var place = turn % all.Length;
            rounds[place].Add(await all[place].RunAsync(workload, session.Effort.Scale(seconds: place == 0 ? 2.5 : 0.7)));
        }

        var writes = await TrafficServers.WritesAsync(target.Server) - writesBefore;
        session.AddRow(_rates, [
            name,
            workload.Name,
            .. rounds[..2].Select(own => MedianOf(own.Select(round => round.Rate))),
            RatioOf(rounds[0], rounds[1]),
            rounds.Length > 2 ? RatioOf(rounds[0], rounds[2]) : "",
            .. rounds[..2].Select(own => MedianOf(own.Select(round => round.Cost))),
            $"{1000.0 * writes / (target.Asked - askedBefore):N0}",
        ]);
    }

    private async Task AddLatencyAsync(string name, TrafficTarget target)
    {
        // The server settles at the lower rate first.
        await target.TimeAsync(Workload.Zipf, FixedRate, session.Effort.Scale(seconds: 5));
        var times = await target.TimeAsync(Workload.Zipf, FixedRate, session.Effort.Scale(seconds: 60));
        var undecided = target.Server.HttpPort == 0 ? "" : $"{await TrafficServers.UndecidedAsync(target.Server):N0}";
        session.AddRow(_latencies, [name, At(0.5), At(0.99), At(0.999), $"{target.Server.Megabytes:N0}", undecided]);

        string At(double share) => $"{times[(int)(share * times.Length)] / 1000.0:N1}";
    }
}
