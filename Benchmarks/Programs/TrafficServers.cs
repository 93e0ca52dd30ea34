using System.Globalization;
using System.Text.Json.Nodes;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Starts servers that keep their data on disk, with <see cref="TrafficRules"/>.</summary>
internal sealed class TrafficServers : IDisposable
{
    private static readonly HttpClient Http = new();

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("throttle-traffic-");
    private readonly List<ServerProcess> _processes = [];

    /// <summary>Further options of each silo.</summary>
    public string[] Options { get; init; } = [];

    /// <summary>The <c>throttle.dll</c> to run; null for that of this build.</summary>
    public string? Program { get; init; }

    public string DataFolder => Path.Combine(_folder.FullName, "data");

    /// <summary>Adds up the samples of a server's metrics whose names and labels contain all of some texts.</summary>
    public static async Task<double> MetricAsync(RunningServer server, params string[] texts) =>
        (await Http.GetStringAsync(new Uri($"http://127.0.0.1:{server.HttpPort}/metrics"))).Split('\n')
        .Where(line => !line.StartsWith('#') && Array.TrueForAll(texts, text => line.Contains(text, StringComparison.Ordinal)))
        .Sum(line => double.Parse(line.AsSpan(line.LastIndexOf('}') + 1).Trim().ToString().Split(' ')[0], CultureInfo.InvariantCulture));

    /// <summary>Returns the number of answers by <c>on-error</c> so far.</summary>
    public static Task<double> UndecidedAsync(RunningServer server) =>
        server.HttpPort == 0 ? Task.FromResult(0d) : MetricAsync(server, "throttle_decisions_total{", "error");

    /// <summary>Returns the number of writes to storage so far, of all silos.</summary>
    public static async Task<long> WritesAsync(RunningServer server) =>
        JsonNode.Parse(await Http.GetStringAsync(new Uri($"http://127.0.0.1:{server.HttpPort}/v1/cluster")))!["nodes"]!.AsArray()
        .Sum(node => (long?)node!["storage"]?["writes"] ?? 0);

    /// <param name="fsync">The setting <c>appendfsync</c>; null for no log.</param>
    public async Task<RunningServer> StartRedisAsync(string? fsync = "always")
    {
        var port = FreePorts.Take();
        string[] log = fsync is null ? [] : ["--appendonly", "yes", "--appendfsync", fsync];
        _processes.Add(await ServerProcess.StartAsync(
            port, ["redis-server", "--port", $"{port}", "--bind", "127.0.0.1", "--dir", NewFolder(), "--save", "", .. log]));
        return new(0, port, _processes[^1].Id);
    }

    /// <summary>Starts a silo.</summary>
    /// <param name="redis">The store of its cluster; null for one server with a data folder, which is the same after a stop.</param>
    /// <param name="variables">Environment variables, as <c>NAME=value</c>.</param>
    public async Task<RunningServer> StartAsync(RunningServer? redis, params string[] variables)
    {
        var (server, rules) = (RunningServer.OnFreePorts() with { GatewayPort = FreePorts.Take() }, Path.Combine(NewFolder(), "rules.yaml"));
        await File.WriteAllTextAsync(rules, TrafficRules.Yaml);
        string[] store = redis is null
            ? ["--data", DataFolder]
            : ["--redis", $"127.0.0.1:{redis.RedisPort}", "--silo-port", $"{FreePorts.Take()}", "--advertised-address", "127.0.0.1"];
        string[] options = ["--gateway-port", $"{server.GatewayPort}", .. store, .. Options, .. server.Arguments(rules)];
        _processes.Add(await ServerProcess.StartAsync(
            server.RedisPort,
            ["env", .. variables, "dotnet", Program ?? Path.Combine(AppContext.BaseDirectory, "throttle.dll"), "serve", .. options]));
        return server with { Processes = [_processes[^1].Id] };
    }

    /// <summary>Starts three silos, one after the other.</summary>
    public async Task<RunningServer[]> StartThreeAsync(RunningServer redis) =>
        [await StartAsync(redis), await StartAsync(redis), await StartAsync(redis)];

    /// <summary>Stops a silo with SIGTERM.</summary>
    public Task StopAsync(RunningServer server)
    {
        var process = _processes.Single(each => each.Id == server.Processes[0]);
        process.Send(signal: 15);
        return process.WaitForExitAsync();
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    private string NewFolder() => _folder.CreateSubdirectory($"{Guid.NewGuid()}").FullName;
}
