using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An own silo takes its rules from its configuration or from a file.</summary>
public sealed class SiloRulesTests
{
    private const string Capacity = "Throttle:Rules:0:limit:capacity";

    [Fact]
    public async Task Configuration_SeedsTheCluster_IsFollowed_AndReplacesOtherRulesAtAStart()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["Throttle:Rules:0:id"] = "api",
            ["Throttle:Rules:0:limit:algorithm"] = "token-bucket",
            ["Throttle:Rules:0:limit:refill"] = "1/s",
            [Capacity] = "5",
        }).Build();
        await using var cluster = new ApplicationCluster();
        var first = await cluster.StartAsync(Configure);
        await cluster.StartAsync(Configure);
        var (bucket, rules) = (ApplicationCluster.GrainsOf(first).GetTokenBucket("api"), ThrottleCluster.RulesOf(first));
        Assert.Equal((5, 1), ((await bucket.GetStateAsync()).Limit, rules.Current.Version));

        Reload("many");
        Reload("7");
        await Eventually.IsTrueAsync(async () => (await bucket.GetStateAsync()).Limit == 7, "the reloaded rules are in force");
        Assert.Contains(cluster.Warnings, line => line.Contains(Capacity, StringComparison.Ordinal));

        await rules.ReplaceAsync([LimitBy.TokenBucket("api", 9, "1/s")]);
        await cluster.StartAsync(Configure);
        Assert.Equal(7, (await bucket.GetStateAsync()).Limit);

        void Configure(ISiloBuilder silo)
        {
            cluster.AddThrottle(silo);

            // snippet: silo rules from configuration
            // using Microsoft.Extensions.DependencyInjection;
            silo.Services.AddThrottleSiloRules(configuration.GetSection("Throttle"));

            // end snippet
        }

        void Reload(string capacity)
        {
            configuration[Capacity] = capacity;
            configuration.Reload();
        }
    }

    [Fact]
    public async Task File_SeedsTheCluster_AndIsFollowed()
    {
        using var folder = new TempFolder();
        var path = Write(5);
        await using var cluster = new ApplicationCluster();
        var silo = await cluster.StartAsync(silo => cluster.AddThrottle(silo.ConfigureServices(services => services.AddThrottleSiloRuleFile(path))));
        var bucket = ApplicationCluster.GrainsOf(silo).GetTokenBucket("api");
        Assert.Equal(5, (await bucket.GetStateAsync()).Limit);

        Write(70);

        await Eventually.IsTrueAsync(async () => (await bucket.GetStateAsync()).Limit == 70, "the edited file is in force");

        string Write(int capacity) =>
            folder.Write("rules.yaml", $"version: 1\nrules:\n  - {{ id: api, limit: {{ algorithm: token-bucket, capacity: {capacity}, refill: 1/s }} }}\n");
    }
}
