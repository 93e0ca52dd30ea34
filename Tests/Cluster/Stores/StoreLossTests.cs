using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Messaging;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;
using Throttle.Server;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>Servers whose store goes away, and comes back empty.</summary>
[Trait("Category", "Exhaustive")]
public sealed class StoreLossTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: quota, key: [user], limit: { algorithm: credits, max: 100, initial: 100 }, on-error: deny }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [RedisFact]
    public async Task Redis_ComesBackEmpty_OneClusterKeepsItsRules()
    {
        await using var redis = await RedisServer.StartAsync();
        var text = redis.ConnectionString;
        await RunAsync(("Cluster:Redis", text), RedisAddress.Parse(text), redis.StopAsync, redis.StartAgainAsync, client => client.UseRedisClustering(text));
    }

    [PostgresFact]
    public async Task Postgres_ComesBackEmpty_OneClusterKeepsItsRules()
    {
        await using var postgres = await PostgresServer.StartAsync();

        // The second host is a standby that is down.
        var text = $"{postgres.ConnectionString};Host=127.0.0.1:{postgres.Port},127.0.0.1:{FreePorts.Take()}";
        await RunAsync(("Cluster:Postgres", text), PostgresAddress.Parse(text), postgres.StopAsync, postgres.StartEmptyAsync, client => client.UseAdoNetClustering(
            (AdoNetClusteringClientOptions options) => (options.Invariant, options.ConnectionString) = ("Npgsql", $"{postgres.ConnectionString};Search Path=throttle")));
    }

    private static async Task<string> CallAsync(ThrottleServer server, string path, string? put = null)
    {
        using var client = new HttpClient { BaseAddress = new(server.Addresses[0]) };
        using var response = put is null ? await client.GetAsync(path) : await client.PutAsync(path, new StringContent(put, Encoding.UTF8, "application/json"));
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return body;
    }

    private static Task AddRuleAsync(ThrottleServer server, string id) =>
        CallAsync(server, $"/v1/rules/{id}", $$$"""{"id":"{{{id}}}","key":["{{{id}}}"],"limit":{"algorithm":"gcra","rate":"1/s","burst":1}}""");

    private static async Task<int> CountGatewaysAsync(Action<IClientBuilder> addClustering)
    {
        using var host = new HostBuilder()
            .UseOrleansClient(client => addClustering(client.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "throttle")))
            .Build();
        var gateways = host.Services.GetRequiredService<IGatewayListProvider>();
        await gateways.InitializeGatewayListProviderAsync(CancellationToken.None);
        return (await gateways.GetGatewaysAsync(CancellationToken.None)).Count;
    }

    private static async Task ExpectOutageAsync(ThrottleServer server, StoreAddress address)
    {
        Assert.Equal(FailureReason.Storage, (await server.Throttle.AcquireAsync([("user", "bob")])).Error?.Reason);
        await Eventually.IsTrueAsync(async () => (await CallAsync(server, "/v1/cluster")).Contains($"{address} cannot be used", StringComparison.Ordinal), "the reason shows");
        Assert.False(server.Services.GetRequiredService<ILogger<Grain>>().IsEnabled(LogLevel.Error));
        var health = await CallAsync(server, "/health/ready");
        Assert.Contains("The store cannot be used", health, StringComparison.Ordinal);
        Assert.DoesNotContain("127.0.0.1", health, StringComparison.Ordinal);
    }

    private async Task RunAsync((string, string) setting, StoreAddress address, Func<Task> stop, Func<Task> startEmpty, Action<IClientBuilder> addClustering)
    {
        await using var first = await StartAsync(setting);
        await AddRuleAsync(first, "more");
        await CallAsync(first, "/v1/overrides/more/7", """{"limit":{"rate":"5/s","burst":5}}""");
        Assert.True((await first.Throttle.AcquireAsync([("user", "ann")])).IsAllowed);

        await stop();
        await ExpectOutageAsync(first, address);
        await startEmpty();

        await using var store = await StoreTests.ConnectAsync(address);
        await Eventually.IsTrueAsync(
            async () => (await store.ScanAsync(null, null, 1_000)).Records.Count(record => record.Name.State.Split('-')[0] is "rules" or "overrides") == 2,
            "rules and overrides are stored again");
        await using var second = await StartAsync(setting);
        Assert.Equal((2, 2, 2L), (await store.RollCall.CountRecentAsync(), await CountGatewaysAsync(addClustering), second.Rules.Current.Version));
        Assert.Contains("\"7\"", await CallAsync(second, "/v1/overrides"), StringComparison.Ordinal);
        await Eventually.IsTrueAsync(() => first.Services.GetRequiredService<IStoreHealth>().Problem is null, "the warning ends");
        Assert.True((await second.Throttle.AcquireAsync([("user", "ann")])).IsAllowed);
        await AddRuleAsync(second, "later");

        await first.StopAsync();
        Assert.Contains("\"remaining\":98", await CallAsync(second, "/v1/buckets/quota/ann"), StringComparison.Ordinal);
        await ExpectRowsToSurviveAsync(second.Services.GetRequiredService<IMembershipTable>(), store);
        await second.StopAsync();
        Assert.Equal(0, await store.RollCall.CountRecentAsync());
    }

    /// <summary>A dead row has a vote, so this shows that the store reads all that it writes.</summary>
    private static async Task ExpectRowsToSurviveAsync(IMembershipTable table, SharedStore store)
    {
        var before = await table.ReadAllAsync(CancellationToken.None);
        var dead = before.Members.Single(member => member.Item1.Status == SiloStatus.Dead).Item1;
        Assert.False(await store.Members.WriteAsync("throttle", before.Version.Version - 1, 1_000, [dead]));
        Assert.True(await store.Members.WriteAsync("throttle", before.Version.Version, before.Version.Version + 2, [dead]));

        var after = await table.ReadAllAsync(CancellationToken.None);
        Assert.Equal((before.Version.Version + 2, 2), (after.Version.Version, after.Members.Count));
        Assert.Equal(dead.ToFullString(), after.TryGet(dead.SiloAddress)!.Item1.ToFullString());
        await table.CleanupDefunctSiloEntriesAsync(TimeProvider.System.GetUtcNow().AddDays(1), CancellationToken.None);
        Assert.Equal(SiloStatus.Active, Assert.Single((await table.ReadAllAsync(CancellationToken.None)).Members).Item1.Status);
    }

    private Task<ThrottleServer> StartAsync((string, string) store) => SiloServer.StartAsync(
    [
        store, ("Rules", _folder.Write("rules.yaml", Rules)),
        ("Cluster:SiloPort", $"{FreePorts.Take()}"), ("Cluster:GatewayPort", $"{FreePorts.Take()}"),
    ]);
}
