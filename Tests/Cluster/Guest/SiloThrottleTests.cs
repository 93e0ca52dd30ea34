using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The throttle that the queues of a silo ask, with and without <c>AddThrottleClient</c>.</summary>
public sealed class SiloThrottleTests
{
    private static readonly Rule Total = LimitBy.TokenBucket("total", 100, "100/m", "user") with { Prefetch = new(10) };

    [Theory]
    [InlineData("grains", null)]
    [InlineData("grains client", "ClusterThrottle")]
    [InlineData("client grains", "ClusterThrottle")]
    [InlineData("grains local", "LocalThrottle")]
    [InlineData("local grains", "LocalThrottle")]
    public async Task Acquire_AfterAnyRegistrations_TakesFromTheClustersBucket(string calls, string? visible)
    {
        await using var app = new ApplicationCluster(Total);
        var silo = await app.StartAsync(builder => Register(app, builder, calls));
        var services = silo.ServiceProvider;

        await services.GetRequiredService<ClusterThrottle>().AcquireAsync(new([("user", "ada")], 100));

        Assert.False((await GrainsOf(silo).GetTokenBucket("total", "ada").AcquireAsync()).IsAllowed);
        Assert.Equal(visible, services.GetService<IThrottle>()?.GetType().Name);
        var hosted = services.GetServices<IHostedService>().Count(service => service is Prefetcher or UsageReporter);
        Assert.Equal(visible is nameof(ClusterThrottle) ? 2 : 0, hosted);
    }

    [Theory]
    [InlineData("grains", false)]
    [InlineData("grains client", true)]
    [InlineData("client grains", true)]
    public async Task Acquire_OfAHotKeyOnAnotherSilo_PrefetchesOnlyWithTheClient(string calls, bool prefetches)
    {
        await using var app = new ApplicationCluster(Total);
        await app.StartAsync(builder => Register(app, builder, calls));
        await app.StartAsync(builder => Register(app, builder, calls));

        for (var i = 0; i < 46; i++)
        {
            await app.Silos[i % 2].ServiceProvider.GetRequiredService<ClusterThrottle>().AcquireAsync(new([("user", "ada")]));
        }

        // The last permits that a silo takes ahead may still be on their way.
        var bucket = GrainsOf(app.Silos[0]).GetTokenBucket("total", "ada");
        var (fewest, most) = prefetches ? (44, 53) : (54, 54);
        await Eventually.IsTrueAsync(async () => (await bucket.GetStateAsync()).Remaining <= most, "the bucket has given the permits");
        Assert.InRange((await bucket.GetStateAsync()).Remaining, fewest, most);
    }

    [Theory]
    [InlineData("grains")]
    [InlineData("local grains")]
    public async Task Delivery_InASiloWithoutTheClient_CountsAgainstTheOtherRule(string calls)
    {
        var mail = LimitBy.Queue("mail", 10, "10/s", "user") with { Deliver = new() { CountsAgainst = Total.Id } };
        await using var app = new ApplicationCluster(Total, mail);
        var grains = GrainsOf(await app.StartAsync(builder => Register(app, builder, calls)));

        await grains.GetLeakyBucket("mail", "ada").EnqueueAsync("first", "hello");
        await Eventually.IsTrueAsync(() => app.Worker.Of("ada") is ["first"], "the item is delivered");

        Assert.Equal(99, (await grains.GetTokenBucket("total", "ada").GetStateAsync()).Remaining);
    }

    private static void Register(ApplicationCluster app, ISiloBuilder silo, string calls)
    {
        silo.Services.AddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, app.Storage);
        silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, app.Time);
        silo.Services.AddSingleton<IWorkProcessor>(app.Worker);
        foreach (var call in calls.Split(' '))
        {
            _ = call switch
            {
                "grains" => silo.AddThrottleGrains(options => options.FirstRules = new(app.Rules)).Services,
                "client" => silo.Services.AddThrottleClient(),
                _ => silo.Services.AddThrottle(LimitBy.TokenBucket("local", 1, "1/s", "user")),
            };
        }
    }
}
