using Throttle.Cli.Serving;
using Throttle.Server;

namespace Throttle.Tests.Cli.Surface;

/// <summary>A server of each engine, with the options that add routes or metrics. They are regions of each other.</summary>
public sealed class SurfaceServers : IAsyncLifetime
{
    private const string Rules = """
        version: 1
        rules:
          - { id: shared, key: [user], across-regions: true, limit: { algorithm: token-bucket, capacity: 10, refill: 1/h } }
          - { id: places, key: [job], limit: { algorithm: concurrency, limit: 10, lease: 1m } }
          - { id: trial, key: [trial], mode: shadow, limit: { algorithm: token-bucket, capacity: 10, refill: 1/h } }
          - { id: banned, match: { banned: "yes" }, limit: { algorithm: block, reason: Banned } }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 10, drain: 1/h }, deliver: { url: "HOOK" } }
        """;

    private const string Envoy = """
        domain: shop
        descriptors:
          - { key: enforced, rate_limit: { unit: day, requests_per_unit: 10 } }
          - { key: counted, shadow_mode: true, rate_limit: { unit: day, requests_per_unit: 10 } }
        """;

    private readonly TempFolder _folder = new();
    private readonly List<ThrottleServer> _servers = [];

    public ThrottleServer Silo => _servers[0];

    public ThrottleServer Local => _servers[1];

    /// <summary>The port of <see cref="Local"/> for the Redis protocol.</summary>
    public int RedisPort { get; } = FreePorts.Take();

    public async Task InitializeAsync()
    {
        var local = $"http://127.0.0.1:{FreePorts.Take()}";
        await StartAsync("silo", local, new()
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Cluster:Data"] = _folder.PathOf("data"),
            ["Cluster:AdvertisedAddress"] = "127.0.0.1",
            ["Cluster:GatewayPort"] = "0",
            ["Regions:Peers"] = local,
        });
        await StartAsync("local", local, new()
        {
            ["Urls"] = local,
            ["Redis:Port"] = $"{RedisPort}",
            ["VirtualClock"] = "2026-01-01T00:00:00Z",
            ["Envoy:Config"] = _folder.Write("envoy.yaml", Envoy),
            ["Envoy:Shadow"] = "true",

            // The second peer answers 404, so that the metric of failed exchanges has a sample.
            ["Regions:Peers"] = $"{Silo.Addresses[0]};{Silo.Addresses[0]}/missing",
        });
    }

    public async Task DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.StopAsync();
            await server.DisposeAsync();
        }

        _folder.Dispose();
    }

    private async Task StartAsync(string name, string hook, Dictionary<string, string?> settings)
    {
        settings["Rules"] = _folder.Write($"{name}.yaml", Rules.Replace("HOOK", $"{hook}/missing", StringComparison.Ordinal));
        (settings["Regions:Name"], settings["Regions:Token"], settings["Grpc:Port"], settings["Log"]) = (name, TestNode.Token, "0", "None");
        var builder = new ServerBuilder(Engines.Create());
        builder.Bind(_folder.Root, settings);
        _servers.Add(await builder.StartAsync());
    }
}
