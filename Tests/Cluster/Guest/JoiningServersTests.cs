using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core;
using Throttle.Grains;
using Throttle.Server;
using Throttle.Server.Hosting;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An own silo in one cluster with servers.</summary>
[Trait("Category", "Exhaustive")]
public sealed class JoiningServersTests : IDisposable
{
    private const string Rules = "{ version: 1, rules: [{ id: prepaid, key: user, on-error: deny, limit: { algorithm: credits, max: 100, initial: 100 } }] }";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [RedisFact]
    public Task OwnSilo_ByTheManual_SharesTheBalancesOfServers() => ShareBalancesAsync(JoinServers);

    [RedisFact]
    public Task OwnSilo_WithThePlainProvider_SharesTheBalancesOfServers() => ShareBalancesAsync(JoinWithPlainProvider);

    private async Task ShareBalancesAsync(Action<ISiloBuilder, string> join)
    {
        await using var redis = await RedisServer.StartAsync();
        var text = redis.ConnectionString;
        await using (var first = await StartServerAsync(("Cluster:Redis", text)))
        {
            Assert.Equal(99, await TakeAsync(first.Throttle));
            await first.StopAsync();
        }

        await using var server = await StartServerAsync(("Cluster:Redis", text));
        using var own = await StartOwnAsync(silo => join(silo, text));
        Assert.Equal(98, await TakeAsync(own.Services.GetRequiredService<IThrottle>()));
        await server.StopAsync();
        Assert.Equal(97, await TakeAsync(own.Services.GetRequiredService<IThrottle>()));

        await using var later = await StartServerAsync(("Cluster:Redis", text));
        await own.StopAsync();
        await later.StopAsync();
        await using var last = await StartServerAsync(("Cluster:Redis", text));
        Assert.Equal(96, await TakeAsync(last.Throttle));
    }

    [RedisFact]
    public async Task Silo_WithOtherStorage_IsRefusedWithTheCause()
    {
        await using var redis = await RedisServer.StartAsync();
        var text = redis.ConnectionString;
        var otherDatabase = ConfigurationOptions.Parse($"{text},defaultDatabase=1");
        await using (var server = await StartServerAsync(("Cluster:Redis", text)))
        {
            await RefusesAsync("stores JSON", silo => silo.UseRedisClustering(text)
                .AddRedisGrainStorage("throttle", options => options.ConfigurationOptions = ConfigurationOptions.Parse(text)));
            await RefusesAsync("in memory", silo => silo.UseRedisClustering(text).AddMemoryGrainStorage("throttle"));
            await RefusesAsync("another store", silo =>
            {
                JoinWithPlainProvider(silo, text);
                silo.Services.PostConfigure<Orleans.Persistence.RedisStorageOptions>("throttle", options => options.ConfigurationOptions = otherDatabase);
            });
            Assert.Equal(99, await TakeAsync(server.Throttle));
        }

        await redis.TellAsync("FLUSHALL");
        using var own = await StartOwnAsync(silo => silo.UseRedisClustering(text).AddMemoryGrainStorage("throttle")
            .Configure<ClusterMembershipOptions>(options => options.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(1))
            .AddThrottleGrains(options => options.FirstRules = new([Core.Rules.LimitBy.Credits("prepaid", 100, 100, "user")])));
        Assert.Contains("another store", (await Assert.ThrowsAsync<ServerStartException>(() => StartServerAsync(("Cluster:Redis", text)))).Message, StringComparison.Ordinal);
        await own.StopAsync();
    }

    [PostgresFact]
    public async Task OwnSilo_BesideServersOnPostgres_IsRefusedWithTheCause()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var server = await StartServerAsync(("Cluster:Postgres", postgres.ConnectionString));

        await RefusesAsync("PostgreSQL", silo => silo.AddMemoryGrainStorage("throttle").UseAdoNetClustering(
            (AdoNetClusteringSiloOptions options) => (options.Invariant, options.ConnectionString) = ("Npgsql", $"{postgres.ConnectionString};Search Path=throttle")));
    }

    private static void JoinServers(ISiloBuilder silo, string redis)
    {
        // snippet: join servers
        // using Microsoft.Extensions.Hosting; using Orleans.Configuration; using Throttle.Grains;
        silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "throttle");
        silo.UseRedisClustering(redis);
        silo.AddThrottleRedisStorage(redis);
        silo.UseThrottleServerDefaults().AddThrottleGrains();

        // end snippet
    }

    private static void JoinWithPlainProvider(ISiloBuilder silo, string redis)
    {
        silo.UseRedisClustering(redis);
        silo.AddRedisGrainStorage(ThrottleProviders.Storage, storage => storage.Configure<Serializer>((options, serializer) =>
        {
            options.ConfigurationOptions = ConfigurationOptions.Parse(redis);
            options.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
        }));
    }

    private static async Task RefusesAsync(string cause, Action<ISiloBuilder> addStore)
    {
        var fault = await Assert.ThrowsAnyAsync<Exception>(() => StartOwnAsync(addStore));
        Assert.Contains(cause, Assert.IsType<OrleansConfigurationException>(fault.GetBaseException()).Message, StringComparison.Ordinal);
    }

    private static async Task<IHost> StartOwnAsync(Action<ISiloBuilder> addStore)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => addStore(silo.ConfigureEndpoints(IPAddress.Loopback, FreePorts.Take(), 0)
            .Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "throttle").UseThrottleServerDefaults().AddThrottleGrains()));
        builder.Services.AddThrottleClient();
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            return host;
        }
        catch
        {
            await ((IAsyncDisposable)host).DisposeAsync();
            throw;
        }
    }

    /// <summary>Takes a permit from twenty keys, and returns the balance that all of them have.</summary>
    private static async Task<long> TakeAsync(IThrottle throttle) => Assert.Single(
        (await Task.WhenAll(Enumerable.Range(0, 20).Select(user => throttle.AcquireAsync([("user", $"{user}")]).AsTask())))
            .Select(one => one.Rules.Single().Limiter.Remaining).Distinct());

    private Task<ThrottleServer> StartServerAsync((string, string) store) => SiloServer.StartAsync(
        [store, ("Rules", _folder.Write("rules.yaml", Rules)), ("Cluster:SiloPort", $"{FreePorts.Take()}")]);
}
