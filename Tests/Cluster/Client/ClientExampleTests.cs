using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Tests.Cluster.Guest;

namespace Throttle.Tests.Cluster.Client;

/// <summary>What the documents show of a cluster's clients runs.</summary>
public sealed class ClientExampleTests
{
    [Fact]
    public void Client_RegistersAThrottle()
    {
        var builder = Host.CreateApplicationBuilder();
        ClientExamples.AddClient(builder);
        Assert.Contains(builder.Services, s => s.ServiceType == typeof(IThrottle));
        Assert.Contains(builder.Services, s => s.ServiceType == typeof(IRules));
    }

    [Fact]
    public async Task OwnSilo_AfterOthersHaveStopped_BeginsWithFullBuckets()
    {
        await using var app = new ApplicationCluster();
        await app.StartAsync();
        await app.StopAsync(await app.StartAsync());
        var silo = await app.StartAsync(silo => silo.AddMemoryGrainStorage(ThrottleProviders.Storage)
            .AddThrottleGrains(options => options.FirstRules = new([LimitBy.TokenBucket("per-user", 10, "5/s", "user")])));

        Assert.Equal(9, (await ApplicationCluster.GrainsOf(silo).GetTokenBucket("per-user", "42").AcquireAsync()).Remaining);
    }
}
