using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Rare keys on one server with a data folder or on three silos, by default and with <c>--long-tail</c>.</summary>
internal static class LongTail
{
    private const long Keys = 10_000_000;
    private const string ZipfRow = "API, Zipf over 10,000,000 keys";
    private const int FixedRate = 5_000;

    // A short round would leave its garbage and its idle activations to the next contender.
    private const int RoundsInOne = 5;

    public static async Task CompareAsync(Session session)
    {
        var rates = AddRates(session);
        var others = session.AddTable(ZipfRow, "By default", "With `--long-tail`", "Lua on Redis");
        if (Servers.IsMissing("redis-server", out var reason))
        {
            rates.Notes.Add($"Not measured: {reason}.");
            return;
        }

        foreach (var (name, kind, keyOf) in Rows())
        {
            session.Progress(name);
            using TrafficServers plain = new(), tail = new() { Options = ["--long-tail"] };
            var all = await StartAsync(plain, tail, servers => servers.StartAsync(redis: null), kind, keyOf);
            await (name == ZipfRow ? MeasureMemoryAndLatencyAsync(session, all, others) : Task.CompletedTask);
            await MeasureAsync(session, name, all, rates);
        }
    }

    public static async Task CompareClusterAsync(Session session)
    {
        var rates = AddRates(session);
        if (Servers.IsMissing("redis-server", out var reason))
        {
            rates.Notes.Add($"Not measured: {reason}.");
            return;
        }

        foreach (var (name, kind, keyOf) in Rows().Prepend(("one rule, warm", "one", Traffic.Warm)))
        {
            session.Progress(name);
            using TrafficServers plain = new(), tail = new() { Options = ["--long-tail"] };
            var all = await StartAsync(plain, tail, servers => servers.StartThreeAsync(), kind, keyOf);

            // Each cluster compiles its code for a minute of the whole machine, and shards move to the silos that have joined.
            await Task.WhenAll(all[..^1].Select(asked => asked.Contender().MeasureAsync(session.Effort.RoundTime * 60)));
            await MeasureAsync(session, name, all, rates);
        }
    }

    public static async Task FillAsync(Session session)
    {
        var keys = session.Effort.RoundTime < Effort.Full.RoundTime ? Keys / 50 : Keys;
        var table = session.AddTable($"{keys:N0} API keys", "By default", "With `--long-tail`");
        var (plain, tail) = (await FillAsync(session, keys, []), await FillAsync(session, keys, ["--long-tail"]));
        table.Rows.AddRange(plain.Zip(tail, (one, other) => new[] { one.Name, $"{one.Value:N0}", $"{other.Value:N0}" }));
    }

    private static (string Name, string Kind, Func<long, long> KeyOf)[] Rows() =>
        [("API, warm", "api", Traffic.Warm), (ZipfRow, "api", Zipf), ("API, new keys", "api", Scatter), ("one rule, new keys", "one", Scatter)];

    private static ResultTable AddRates(Session session) =>
        session.AddTable("Traffic", "By default", "Against Lua", "With `--long-tail`", "Against Lua", "Lua on Redis");

    private static async Task<Asked[]> StartAsync(
        TrafficServers plain, TrafficServers tail, Func<TrafficServers, Task<RunningServer>> start, string kind, Func<long, long> keyOf)
    {
        var redis = await plain.StartRedisAsync(isDurable: kind == "api");
        return
        [
            new(await start(plain), TrafficRules.Acquire(kind), keyOf),
            new(await start(tail), TrafficRules.Acquire(kind), keyOf),
            new(redis, await Traffic.LuaAsync(redis, kind), keyOf),
        ];
    }

    private static async Task MeasureAsync(Session session, string name, Asked[] all, ResultTable rates)
    {
        var figures = await session.MeasureAsync(Array.ConvertAll(all, asked => asked.Contender()));
        rates.Rows.Add([name, Median(0), Ratio(0), Median(1), Ratio(1), Median(2)]);
        session.Progress(string.Join(" | ", rates.Rows[^1]));

        string Median(int place) => $"{Spread.Of(figures[place]).Median:N0}";
        string Ratio(int place) => Spread.Of(figures[place].Zip(figures[^1], (ours, theirs) => ours / theirs)).AsRatio();
    }

    // Keys in order would always append to the index of the store.
    private static long Scatter(long number) => (long)((Int128)(number + 1) * 618_033_988_749 % 1_000_000_000_000);

    private static long Zipf(long number) => Scatter(Traffic.Zipf(number, Keys));

    private static async Task MeasureMemoryAndLatencyAsync(Session session, Asked[] all, ResultTable table)
    {
        var columns = new List<string[]>();
        foreach (var asked in all)
        {
            var requests = ClosedLoop.Each(750_000);
            await ClosedLoop.Redis(asked.Server.RedisPort, asked.Command).RunAsync(() => requests() is null ? null : asked.Next());
            using var process = Process.GetProcessById(asked.Server.Processes[0]);
            var resident = $"{process.WorkingSet64 / 1e6:N0}";

            // The first run lets the server settle at the lower rate.
            await TimeAsync();
            columns.Add([resident, .. await TimeAsync()]);

            Task<string[]> TimeAsync() => Traffic.TimeAsync(asked.Server.RedisPort, asked.Command, _ => asked.Next(), FixedRate, session.Effort.RoundTime * 30);
        }

        string[] names = ["resident memory after 750,000 requests, MB", $"p50 at {FixedRate:N0} requests/s, ms", $"p99 at {FixedRate:N0} requests/s, ms"];
        table.Rows.AddRange(names.Select((name, row) => (string[])[name, .. columns.Select(column => column[row])]));
    }

    private static async Task<List<(string Name, double Value)>> FillAsync(Session session, long keys, string[] options)
    {
        const int Sample = 100_000;
        using var servers = new TrafficServers { Options = options };
        var (server, figures, watch) = (await servers.StartAsync(redis: null), new List<(string, double)>(), Stopwatch.StartNew());
        await ClosedLoop.Redis(server.RedisPort, TrafficRules.Acquire("api")).RunAsync(Scattered(step: 1));
        Add("new keys/s", keys / watch.Elapsed.TotalSeconds);
        Add($"wrong counts of {Sample:N0} keys that are asked again", await CountWrongAsync(used: 2, pipeline: 16));
        Add("answers by `on-error`", await TrafficServers.UndecidedAsync(server));
        using var process = Process.GetProcessById(server.Processes[0]);
        Add("most resident memory, MB", process.PeakWorkingSet64 / 1e6);

        watch.Restart();
        await servers.StopAsync(server);
        server = await servers.StartAsync(redis: null);
        Add("restart, s", watch.Elapsed.TotalSeconds);
        Add("data folder, MB", servers.Bytes / 1e6);

        watch.Restart();
        Add($"then the {Sample:N0} keys at once: wrong counts", await CountWrongAsync(used: 3, pipeline: Sample / 50));
        Add("then answers by `on-error`", await TrafficServers.UndecidedAsync(server));
        Add("then until the last answer, s", watch.Elapsed.TotalSeconds);
        return figures;

        void Add(string name, double value)
        {
            figures.Add((name, value));
            session.Progress($"{name}: {value:N0}");
        }

        Func<long?> Scattered(long step)
        {
            var next = ClosedLoop.Each(keys, step);
            return () => next() is { } number ? Scatter(number) : null;
        }

        async Task<int> CountWrongAsync(long used, int pipeline)
        {
            var (load, wrong) = (ClosedLoop.Redis(server.RedisPort, "THROTTLE.ACQUIRE", "daily", ClosedLoop.Key), 0);
            (load.Pipeline, load.OnAnswer) = (pipeline, (_, answer) => Interlocked.Add(ref wrong, Scaling.RemainingOf(answer) == 10_000 - used ? 0 : 1));
            await load.RunAsync(Scattered(step: keys / Sample));
            return wrong;
        }
    }

    /// <summary>A server, and its own place in the sequence of keys.</summary>
    private sealed record Asked(RunningServer Server, string[] Command, Func<long, long> KeyOf)
    {
        private long _number;

        public long Next() => KeyOf(Interlocked.Increment(ref _number));

        public Contender Contender()
        {
            var contender = Traffic.Ask(Server, ClosedLoop.Redis(Server.RedisPort, Command), Next);
            return contender with { MeasureAsync = time => contender.MeasureAsync(time * RoundsInOne) };
        }
    }
}
