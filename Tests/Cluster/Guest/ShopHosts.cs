using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Queues;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The replicas of a web application with an embedded silo. Their members and records are in a real Redis.</summary>
public abstract class ShopHosts : IAsyncLifetime
{
    private const int Users = 30;
    private static readonly Rule Open = LimitBy.SlidingLog("open", 5, "1m", "user");
    private static readonly Rule Closed = Open with { Id = "closed", OnError = OnError.Deny };

    private static readonly Rule Mail = LimitBy.Queue("mail", 10, "1/s", "box") with
    {
        Durability = Durability.Memory,
        Deliver = new() { Paused = true },
    };

    private RedisServer _redis = null!;

    protected VirtualTimeProvider Time { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    protected bool UsesOrleansProvider { get; set; }

    public async Task InitializeAsync() => _redis = await RedisServer.StartAsync();

    public async Task DisposeAsync() => await _redis.DisposeAsync();

    protected static async Task UseAsync(WebApplication app)
    {
        for (var user = 0; user < Users; user++)
        {
            await app.Services.GetRequiredService<IThrottle>().AcquireAsync(new([("user", $"{user}")], 3));
            await app.Services.GetRequiredService<IWorkQueues>().EnqueueAsync(Mail.Id, $"{user}", new Work("hello", new byte[1]));
        }
    }

    /// <summary>Asserts that all counts and items of <see cref="UseAsync"/> are there, and that new clients are served.</summary>
    protected static async Task AssertNothingLostAsync(WebApplication app)
    {
        var throttle = app.Services.GetRequiredService<IThrottle>();
        for (var user = 0; user < Users; user++)
        {
            var known = await throttle.PeekAsync(new([("user", $"{user}")], 0));
            var newcomer = await throttle.AcquireAsync(new([("user", $"{Guid.NewGuid()}")], 5));
            var queue = await app.Services.GetRequiredService<IWorkQueues>().InspectAsync(Mail.Id, $"{user}");
            Assert.Equal([2, 2], known.Rules.Select(rule => rule.Limiter.Remaining));
            Assert.True(newcomer.IsAllowed);
            Assert.Equal(1, queue.Length);
        }

        Assert.Equal(0, app.Services.GetRequiredService<ClusterLosses>().LatestLoss);
    }

    protected Task StopStoreAsync() => _redis.StopAsync();

    protected async Task<WebApplication> StartAsync()
    {
        var app = Build(_ => { });
        await app.StartAsync();
        return app;
    }

    protected WebApplication Build(Action<ISiloBuilder> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.UseOrleans(silo =>
        {
            silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "shop");
            silo.ConfigureEndpoints(IPAddress.Loopback, FreePorts.Take(), gatewayPort: 0);
            silo.UseRedisClustering(_redis.ConnectionString);
            AddStorage(silo);
            silo.AddThrottleGrains(options => options.FirstRules = new([Open, Closed, Mail]));
            silo.Services.AddThrottleClient();
            silo.Services.AddSingleton<IWorkProcessor>(new Worker());
            silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Time);
            configure(silo);
        });
        return builder.Build();
    }

    private void AddStorage(ISiloBuilder silo)
    {
        if (UsesOrleansProvider)
        {
            var connection = ConfigurationOptions.Parse(_redis.ConnectionString);
            silo.AddRedisGrainStorage("throttle", options => options.ConfigurationOptions = connection);
        }
        else
        {
            silo.AddThrottleRedisStorage(_redis.ConnectionString);
        }
    }
}
