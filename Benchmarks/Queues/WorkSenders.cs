using Throttle.Benchmarks.Programs;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Queues;

/// <summary>Starts Throttle on two stores, and BullMQ. Each has its own store, which writes to disk before it answers.</summary>
internal sealed class WorkSenders : IDisposable
{
    /// <summary>The most deliveries that each sender has under way.</summary>
    public const int Connections = 256;

    // Throttle keeps an eighth of its bound for other rules.
    private const int Bound = Connections * 8 / 7;

    // A slow answer of a cold server counts as slow, not as an error.
    private static readonly string[] Options =
        ["--answer-timeout", "1m", "--webhook-max-per-target", $"{Bound}", "--webhook-max-deliveries", $"{Bound}"];

    private readonly TrafficServers _onFolder = new() { Options = [.. Options, "--advertised-address", "127.0.0.1"] };
    private readonly TrafficServers _onRedis = new() { Options = Options };
    private readonly HttpClient _http = new();
    private ServerProcess? _node;

    /// <returns>The senders, with BullMQ as the last.</returns>
    /// <exception cref="PlatformNotSupportedException">A program is not installed.</exception>
    public async Task<IWorkSender[]> StartAsync(string receiver)
    {
        var clients = Path.Combine(Repository.Root, "Tests", "Clients");
        var hasBullMq = Directory.Exists(Path.Combine(clients, "node_modules", "bullmq"));
        if (!hasBullMq || InstalledPrograms.Find("node") is null || InstalledPrograms.Find("redis-server") is null)
        {
            throw new PlatformNotSupportedException("This scenario needs redis-server, node, and 'npm ci' in Tests/Clients.");
        }

        var port = FreePorts.Take();
        var redis = await _onRedis.StartRedisAsync();
        var script = Path.Combine(clients, "bullmq-peer.mjs");
        _node = await ServerProcess.StartAsync(port, "node", script, $"{port}", $"{redis.RedisPort}", receiver);
        var alone = await _onFolder.StartAsync(redis: null);
        var silo = await _onRedis.StartAsync(await _onRedis.StartRedisAsync());
        return
        [
            new ThrottleSender("`--data`", _http, alone.HttpPort, receiver),
            new ThrottleSender("`--redis`", _http, silo.HttpPort, receiver),
            new BullMqSender(_http, port),
        ];
    }

    public void Dispose()
    {
        _node?.Dispose();
        _onFolder.Dispose();
        _onRedis.Dispose();
        _http.Dispose();
    }
}
