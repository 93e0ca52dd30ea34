extern alias ReplicasSample;

using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Replicas;
using Sample = ReplicasSample::Program;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>An application with <c>AddThrottleRedis</c> that has no Redis.</summary>
public sealed class LoneReplicaTests
{
    private static readonly Rule Short = LimitBy.SlidingLog("api", 2, "1m", "user");

    public static TheoryData<string, int> Limits() => new()
    {
        { "limit: { algorithm: token-bucket, capacity: 2, refill: 2/m }", 2 },
        { "limit: { algorithm: sliding-window, limit: 2, window: 1m }", 2 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 1m, lockout: 1h }", 2 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 1m }, durability: persisted", 2 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 61s }", 5 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 1d }, on-error: local", 2 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 1m }, on-error: deny", 0 },
        { "limit: { algorithm: sliding-log, limit: 2, window: 1m }, mode: shadow", 5 },
        { "limit: { algorithm: credits, max: 2, initial: 2 }", 5 },
        { "limit: { algorithm: block }", 0 },
        { "limit: { algorithm: unlimited }, on-error: deny", 5 },
    };

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Limit_WithoutRedis_CountsLocallyIfShort_OrFollowsOnError(string fields, int passed)
    {
        var rule = Acceptance.Row.ReadRule($"id: api, key: [user], {fields}");
        await using var replica = await TestReplica.StartAsync(TestReplica.NoRedis, rule);

        Assert.Equal(passed, await replica.CountPassedAsync("api", "ann", 5));
        Assert.Equal(rule, Assert.Single(replica.Rules.Current.Rules));
    }

    [Fact]
    public async Task Overflow_WithoutRedis_MakesNoBalancePayForALocalCount()
    {
        await using var replica = await TestReplica.StartAsync(
            TestReplica.NoRedis, Short with { Overflow = "paid" }, LimitBy.Credits("paid", 9, 9, "user") with { OnError = OnError.Deny });

        Assert.Equal(5, await replica.CountPassedAsync("api", "ann", 5));
    }

    [Fact]
    public async Task Outage_IsLoggedOnce_DegradesTheHealth_AndFailsWhatNeedsTheCluster()
    {
        var redis = TestReplica.NoRedis;
        await using var replica = await TestReplica.StartAsync(redis, Short, LimitBy.Queue("mail", 5, "1/s", "user"));

        var answer = await replica.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", "ann", new("1", default));
        await Assert.ThrowsAsync<FailureException>(() => replica.Rules.ReplaceAsync([Short]).AsTask());
        var health = await replica.CheckHealthAsync();

        Assert.Equal(FailureReason.NotConnected, answer.Error?.Reason);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("Redis cannot be used", health.Description, StringComparison.Ordinal);
        Assert.DoesNotContain("127.0.0.1", health.Description, StringComparison.Ordinal);
        Assert.Single(replica.Log.Lines, line => line.Contains(redis.Split(',')[0], StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(" ")]
    public async Task Address_ThatIsMissing_MakesTheApplicationUnhealthy(string? redis)
    {
        await using var replica = await TestReplica.StartAsync(redis, Short);
        await replica.Replica.WaitForJoinAsync(CancellationToken.None);

        Assert.Equal(2, await replica.CountPassedAsync("api", "ann", 3));
        Assert.Equal(HealthStatus.Unhealthy, (await replica.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task Multiplexer_ThatCannotBeCreated_EndsNoStart()
    {
        await using var replica = await TestReplica.StartAsync(
            null, [Short], services => services.AddThrottleRedis(_ => throw new InvalidOperationException("No Redis today.")));
        await replica.Replica.WaitForJoinAsync(CancellationToken.None);

        Assert.Equal(2, await replica.CountPassedAsync("api", "ann", 3));
        Assert.True(replica.Log.Contains("No Redis today."));
    }

    [Fact]
    public async Task Factories_InParallelWithoutRedis_CountApart()
    {
        var statuses = await Task.WhenAll(Task.Run(RunAsync), Task.Run(RunAsync));

        Assert.All(statuses, seen => Assert.Equal([200, 200, 200, 429], seen));

        static async Task<int[]> RunAsync()
        {
            await using var application = new WebApplicationFactory<Sample>();
            // snippet: replicas in tests
            // using Microsoft.AspNetCore.TestHost; using Microsoft.Extensions.DependencyInjection; using Throttle.Replicas;
            await using var factory = application.WithWebHostBuilder(host => host.ConfigureTestServices(
                services => services.Configure<ThrottleRedisOptions>(options => options.IsEnabled = false)));
            // end snippet
            Assert.IsType<LocalThrottle>(factory.Services.GetRequiredService<IThrottle>());
            Assert.Equal("Healthy", await factory.CreateClient().GetStringAsync("/health"));
            return await CallFourTimesAsync(factory);
        }
    }

    [Fact]
    public async Task Factories_ThatLeaveItOn_CountApartWithoutRedis()
    {
        var statuses = await Task.WhenAll(Task.Run(RunAsync), Task.Run(RunAsync));

        Assert.All(statuses, seen => Assert.Equal([200, 200, 200, 429], seen));

        static async Task<int[]> RunAsync()
        {
            await using var application = new WebApplicationFactory<Sample>();
            await using var factory = application.WithWebHostBuilder(host => host.UseSetting("redis", TestReplica.NoRedis));
            return await CallFourTimesAsync(factory);
        }
    }

    [Fact]
    public async Task Fake_ThatReplacesTheThrottle_StartsNoSilo()
    {
        await using var replica = await TestReplica.StartAsync(
            null, [Short], services => services.AddSingleton<IThrottle>(new FakeThrottle(_ => Decision.Allowed())));

        Assert.Equal(3, await replica.CountPassedAsync("api", "ann", 3));
        Assert.Equal(HealthStatus.Healthy, (await replica.CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData("code")]
    [InlineData("configuration")]
    [InlineData("file")]
    public async Task Call_BeforeOrAfterAnySourceOfRules_SharesThem(string source)
    {
        foreach (var isFirst in (bool[])[true, false])
        {
            var services = new ServiceCollection();
            _ = isFirst ? services.AddThrottleRedis(TestReplica.NoRedis) : services;
            Applications.RegistrationTests.Add(services, source);
            _ = isFirst ? services : services.AddThrottleRedis(TestReplica.NoRedis);
            await using var provider = services.BuildServiceProvider();

            Assert.IsType<ReplicaThrottle>(provider.GetRequiredService<IThrottle>());
            Assert.NotEmpty(provider.GetRequiredService<IRules>().Current.Rules);
            Assert.Null(provider.GetService<LocalThrottle>());
        }
    }

    [Fact]
    public async Task Call_BesideARemoteThrottle_IsWarnedOf()
    {
        await using var replica = await TestReplica.StartAsync(null, [Short], services => Applications.RegistrationTests.Add(services, "remote"));

        Assert.True(replica.Log.Contains("AddThrottleRedis shares nothing"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Application_WithOrleans_IsToldWhichCallsToUse(bool isSilo)
    {
        var starting = TestReplica.StartAsync(TestReplica.NoRedis, [Short], services => _ = isSilo
            ? services.AddOrleans(silo => silo.UseLocalhostClustering(FreePorts.Take(), 0))
            : services.AddOrleansClient(client => client.UseLocalhostClustering(FreePorts.Take())));

        var thrown = await Assert.ThrowsAsync<InvalidOperationException>(() => starting);

        Assert.Contains("AddThrottleSiloRules and AddThrottleClient", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_ThatAreFaulty_AreAllNamed()
    {
        var starting = TestReplica.StartAsync(null, [Short], services => services.Configure<ThrottleRedisOptions>(options =>
        {
            options.ServiceId = "a/b";
            options.ClusterId = "";
            options.Port = 65_536;
            options.AdvertisedAddress = IPAddress.Any;
        }));

        var thrown = await Assert.ThrowsAsync<OptionsValidationException>(() => starting);

        Assert.Equal(["ServiceId", "ClusterId", "Port", "AdvertisedAddress"], thrown.Failures.Select(fault => fault.Split(' ')[0]));
        Assert.Throws<ArgumentException>("connection", () => new ServiceCollection().AddThrottleRedis("redis://host/not-a-number"));
    }

    [Theory]
    [InlineData("Shop.Api", "Production", "shop.api-production")]
    [InlineData("Shop.Api", "staging", "shop.api-staging")]
    [InlineData("Läden", "Production", "l_den-production-")]
    public void Ids_ComeFromTheApplicationAndItsEnvironment(string application, string environment, string start)
    {
        var ids = ReplicaIds.Of(new(), new HostingEnvironment { ApplicationName = application, EnvironmentName = environment });
        var other = ReplicaIds.Of(new(), new HostingEnvironment { ApplicationName = "Löden", EnvironmentName = environment });

        Assert.StartsWith(start, ids.Service, StringComparison.Ordinal);
        Assert.True(ReplicaIds.IsValid(ids.Service));
        Assert.Equal(ids.Service, ids.Cluster);
        Assert.NotEqual(other, ids);
    }

    private static async Task<int[]> CallFourTimesAsync(WebApplicationFactory<Sample> factory)
    {
        // The test server has no address of a client.
        var statuses = new int[4];
        for (var i = 0; i < statuses.Length; i++)
        {
            var context = await factory.Server.SendAsync(request => request.Connection.RemoteIpAddress = IPAddress.Loopback);
            statuses[i] = context.Response.StatusCode;
        }

        return statuses;
    }
}
