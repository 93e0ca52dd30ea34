using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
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

    /// <summary><c>VisibleMethodTests</c> compares the examples in the grains' comments with these lines.</summary>
    [Fact]
    public async Task Grains_AsInTheApiReference_Answer()
    {
        await using var app = new ApplicationCluster();
        var grains = ApplicationCluster.GrainsOf(await app.StartAsync(app.AddThrottle));

        var rules = grains.GetRules();
        await rules.SetAsync(LimitBy.TokenBucket("orders", capacity: 10, refill: "1/h", key: "user"));
        await rules.SetAsync(LimitBy.Queue("mail", capacity: 100, drain: "1/s", key: "user") with { OnlyByName = true });
        var orders = await rules.GetAsync("orders");
        Assert.NotNull(orders);

        var bucket = grains.GetTokenBucket("orders", "ada");
        var decision = await bucket.DecideAsync(cost: 2);
        var answer = decision.IsAllowed ? $"{decision.Remaining} left" : $"Retry in {decision.RetryAfter}";
        Assert.Equal("8 left", answer);

        var queue = grains.GetLeakyBucket("mail", "ada");
        var mail = await queue.EnqueueAsync("order-17", "Thanks for your order");
        var isQueued = mail.Outcome == WorkOutcome.Queued;
        Assert.True(isQueued);
    }
}
