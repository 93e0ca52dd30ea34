using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Queues;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The silos of an application with their membership table and their records in one Redis.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RedisClusteringTests : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];
    private readonly LoggedWarnings _log = new();
    private readonly Worker _worker = new();
    private RedisServer _redis = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        await _redis.DisposeAsync();
    }

    [RedisFact]
    public async Task Redis_ThatLosesItsData_IsRepaired_AndTheNextSiloJoins()
    {
        _redis = await RedisServer.StartAsync();
        var first = await StartAsync("shop");
        Assert.Equal(2, await CountAllowedAsync(first, 2));

        await _redis.TellAsync("FLUSHALL");
        await _redis.WaitForAsync("HLEN shop/members/shop", ":2");
        var second = await StartAsync("shop");

        Assert.Equal(1, await CountAllowedAsync(second, 3));
        Assert.NotEqual(HealthStatus.Unhealthy, (await CheckAsync(first)).Status);
    }

    [RedisFact]
    public async Task Silos_WithEitherCall_FormOneCluster_AndKeepTheirNames()
    {
        _redis = await RedisServer.StartAsync();
        var repairing = await StartAsync("shop");
        var plain = await StartAsync("shop", isRepaired: false);

        var table = await plain.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);

        Assert.Equal((2, 1), (await CountAllowedAsync(repairing, 2), await CountAllowedAsync(plain, 2)));
        Assert.Equal("pod", Assert.Single(table.Members, member => ServerRows.IsServer(member.Item1)).Item1.SiloName);
    }

    [RedisFact]
    public async Task Redis_ThatLosesItsData_WithoutTheRepair_FailsTheHealth_AndAnswersAtOnce()
    {
        _redis = await RedisServer.StartAsync();
        var silo = await StartAsync("shop", isRepaired: false);

        await _redis.TellAsync("FLUSHALL");
        await _redis.TellAsync("HSET shop/members/shop Version 0");
        await Eventually.IsTrueAsync(async () => (await CheckAsync(silo)).Status == HealthStatus.Unhealthy, "the health check fails");

        var asking = silo.Services.GetRequiredService<IThrottle>().AcquireAsync(new() { Rule = "api", Key = "ann" });
        Assert.True(asking.IsCompletedSuccessfully);
        Assert.NotNull((await asking).Error);
    }

    [RedisFact]
    public async Task Green_OnTheStoreOfBlue_NamesIt_AndDrainsOnlyAfterItsStop()
    {
        _redis = await RedisServer.StartAsync();
        var isOpen = new TaskCompletionSource();
        _worker.Answer = async (delivery, stopping) =>
        {
            await (delivery.Work.Id == "2" ? isOpen.Task.WaitAsync(stopping) : Task.CompletedTask);
            return WorkResult.Done;
        };
        var blue = await StartAsync("blue");
        foreach (var id in (string[])["1", "2", "3"])
        {
            Assert.True((await EnqueueAsync(blue, id)).IsAccepted);
        }

        await _worker.GotAsync("ann", 2);
        var green = await StartAsync("green");

        Assert.NotNull((await EnqueueAsync(green, "4")).Error);
        Assert.Contains("The cluster 'blue' drains", (await CheckAsync(green)).Description, StringComparison.Ordinal);
        Assert.True(_log.Contains("The cluster 'blue' drains"));
        Assert.Equal(["1", "2"], _worker.Of("ann"));

        // The stop interrupts a delivery, which therefore comes again.
        await blue.StopAsync();
        isOpen.SetResult();
        await Eventually.IsTrueAsync(() => _worker.Of("ann").Contains("3"), "green has woken the queue");
        Assert.Equal(["1", "2", "2", "3"], _worker.Of("ann"));
        Assert.True((await EnqueueAsync(green, "4")).IsAccepted);
    }

    private static ValueTask<WorkAnswer> EnqueueAsync(IHost silo, string id) =>
        silo.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", "ann", new(id, default));

    private static async Task<HealthReportEntry> CheckAsync(IHost silo) =>
        (await silo.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value;

    private static async Task<int> CountAllowedAsync(IHost silo, int calls)
    {
        var allowed = 0;
        for (var i = 0; i < calls; i++)
        {
            var decision = await silo.Services.GetRequiredService<IThrottle>().AcquireAsync(new() { Rule = "api", Key = "ann" });
            allowed += decision.IsAllowed ? 1 : 0;
        }

        return allowed;
    }

    private async Task<IHost> StartAsync(string cluster, bool isRepaired = true)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        builder.UseOrleans(silo =>
        {
            silo.Configure<ClusterOptions>(options => (options.ServiceId, options.ClusterId) = ("shop", cluster));
            silo.Configure<SiloOptions>(options => options.SiloName = "pod");
            silo.ConfigureEndpoints(IPAddress.Loopback, FreePorts.Take(), gatewayPort: 0);
            _ = isRepaired ? silo.UseThrottleRedisClustering(_redis.ConnectionString) : silo.UseRedisClustering(_redis.ConnectionString);
            silo.AddThrottleRedisStorage(_redis.ConnectionString);
            silo.Services.AddThrottleSiloRules(LimitBy.SlidingLog("api", 3, "1m", "user"), LimitBy.Queue("mail", 9, "100/s", "user"));
            silo.Services.AddThrottleClient().AddSingleton<IWorkProcessor>(_worker).AddHealthChecks().AddThrottle();
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }
}
