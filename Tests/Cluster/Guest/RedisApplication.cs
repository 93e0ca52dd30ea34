using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.TestingHost;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;
using Throttle.Persistence.Redis;
using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application's cluster on a real Redis, with each way to store Throttle's grains there.</summary>
public abstract class RedisApplication : IAsyncLifetime
{
    private protected ApplicationCluster App { get; } = new(
        LimitBy.Credits("paid", 100, 100, "user"),
        LimitBy.TokenBucket("slow", 10, "10/2m", "user"),
        LimitBy.Queue("mail", 10, "1/s", "user") with { Durability = Durability.Persisted });

    protected RedisServer Redis { get; private set; } = null!;

    protected ConnectionMultiplexer Client { get; private set; } = null!;

    private protected OfflineStore Offline => new(null, RedisAddress.Parse(Redis.ConnectionString), "shop");

    protected IGrainFactory Grains => ApplicationCluster.GrainsOf(App.Silos[^1]);

    protected IServiceProvider Services => App.Silos[^1].ServiceProvider;

    public async Task InitializeAsync()
    {
        Redis = await RedisServer.StartAsync();
        Client = await ConnectionMultiplexer.ConnectAsync(Redis.ConnectionString);
    }

    public async Task DisposeAsync()
    {
        await App.DisposeAsync();
        await Client.DisposeAsync();
        await Redis.DisposeAsync();
    }

    protected void OneCall(ISiloBuilder silo) => silo.AddThrottleRedisStorage(Redis.ConnectionString);

    protected void Plain(ISiloBuilder silo) =>
        silo.AddRedisGrainStorage("throttle", options => options.ConfigurationOptions = ConfigurationOptions.Parse(Redis.ConnectionString));

    /// <summary>The provider as 0.3.0 left it: it reads only JSON, and deletes no key.</summary>
    protected void Unadjusted(ISiloBuilder silo)
    {
        Plain(silo);
        silo.Services.PostConfigure<RedisStorageOptions>("throttle", options =>
        {
            options.DeleteStateOnClear = false;
            options.GrainStorageSerializer = ((RestoredRecordSerializer)options.GrainStorageSerializer).Own;
        });
    }

    protected Task<InProcessSiloHandle> StartAsync(Action<ISiloBuilder> addStorage) => App.StartAsync(silo =>
    {
        silo.Services.PostConfigure<ClusterOptions>(cluster => cluster.ServiceId = "shop");
        App.AddThrottle(silo);
        addStorage(silo);
    });

    protected async Task RestartAsync(Action<ISiloBuilder> addStorage, TimeSpan downtime = default)
    {
        await App.StopAsync(App.Silos.Single());
        App.Time.Advance(downtime);
        await StartAsync(addStorage);
    }

    protected string[] KeysWith(string text) => [.. Client.GetServers()[0].Keys(pattern: $"*{text}*").Select(key => $"{key}")];

    /// <summary>Takes a permit from twenty keys, and returns the remainder that all of them have.</summary>
    protected async Task<long> TakeAsync(string rule)
    {
        var calls = Enumerable.Range(0, 20).Select(user => Grains.GetTokenBucket(rule, $"{user}").AcquireAsync().AsTask());
        var replies = await Task.WhenAll(calls);
        return Assert.Single(replies.Select(reply => reply.Remaining).Distinct());
    }

    protected async Task UseAndResetAsync(string user)
    {
        await Grains.GetTokenBucket("paid", user).AcquireAsync();
        await Grains.GetTokenBucket("paid", user).ResetAsync();
    }
}
