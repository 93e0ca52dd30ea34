using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Persistence;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Tests.Cluster.Stores;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application that calls <c>AddThrottleRedisStorage</c>.</summary>
[NeedsRedis]
[Trait("Category", "Exhaustive")]
public sealed class RedisStorageTests : RedisApplication
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_ThroughOrleansProvider_KeepTheContract(bool isShared)
    {
        await StartAsync(OneCall);
        var address = RedisAddress.Parse(Redis.ConnectionString);

        await RecordsContract.RunAsync(async (service, test) =>
        {
            await using var records = new ProviderRecords(Services, new(address, isShared ? Client : null, service, NullLogger.Instance));
            await test(records);
        });
    }

    [Fact]
    public async Task Balances_ThroughARollingChangeAndBack_AreWholeAndListed()
    {
        var old = await StartAsync(Unadjusted);
        Assert.Equal(99, await TakeAsync("paid"));

        await StartAsync(OneCall);
        await App.StopAsync(old);
        Assert.Equal(98, await TakeAsync("paid"));

        await RestartAsync(OneCall);
        var page = await Services.GetRequiredService<IBucketList>().ListAsync("paid", null, 100);
        Assert.Equal(Enumerable.Repeat(98L, 20), page!.Buckets.Select(bucket => bucket.Limiter.Remaining));
        Assert.Null(page.Incomplete);

        await RestartAsync(Unadjusted);
        Assert.Equal(97, await TakeAsync("paid"));
    }

    [Fact]
    public async Task Sweep_OfAJsonStore_DeletesEndedRecordsAndLeftoversAndNothingElse()
    {
        string[] others =
            ["shop/state/cart/ada/state", "shop/state/throttle-cart/paid/ada/bucket", "x/state/throttle-token-bucket/paid/ada/bucket"];
        foreach (var key in others)
        {
            await Client.GetDatabase().HashSetAsync(key, [new("etag", Guid.Empty.ToString("N")), new("data", "")]);
        }

        await StartAsync(Unadjusted);
        await TakeAsync("paid");
        await TakeAsync("slow");
        await UseAndResetAsync("bob");
        Assert.Equal(20, KeysWith("/slow/").Length);
        Assert.NotEmpty(KeysWith("bob"));

        await RestartAsync(OneCall, TimeSpan.FromMinutes(5));

        await Eventually.IsTrueAsync(() => KeysWith("/slow/") is [] && KeysWith("bob") is [], "the sweep has deleted them");
        Assert.Equal(others, KeysWith("ada").Order(StringComparer.Ordinal));
        Assert.Equal(98, await TakeAsync("paid"));
    }

    [Fact]
    public async Task Sweep_AfterJoiningAnIdleCluster_TrustsItsClock()
    {
        await StartAsync(Unadjusted);
        await TakeAsync("slow");
        await RestartAsync(Unadjusted, TimeSpan.FromHours(1));

        await StartAsync(OneCall);

        await Eventually.IsTrueAsync(() => KeysWith("/slow/") is [], "the sweep has deleted the ended records");
    }

    [Fact]
    public async Task Leftovers_BeforeTheirSweep_CanBeWrittenAndErased()
    {
        await StartAsync(Unadjusted);
        await UseAndResetAsync("ada");
        await UseAndResetAsync("bob");
        await Grains.GetTokenBucket("slow", "bob").AcquireAsync();
        await RestartAsync(OneCall);

        var reply = await Grains.GetTokenBucket("paid", "ada").AcquireAsync();
        var bob = new CustomerKeys(Services.GetRequiredService<IRules>().Current, "bob", null, null);
        var erased = await Services.GetRequiredService<IErasure>().EraseAsync(bob, [], isDryRun: false, default);

        Assert.Equal(99, reply.Remaining);
        Assert.Null(erased.Warning);
        Assert.Empty(KeysWith("bob"));
    }

    [Fact]
    public async Task Connections_OfEachKind_ReachTheSameRecords()
    {
        await StartAsync(silo => silo.AddThrottleRedisStorage(Client));
        Assert.Equal(99, await TakeAsync("paid"));

        await RestartAsync(silo => silo.AddThrottleRedisStorage($"redis://127.0.0.1:{Redis.Port}/0"));
        Assert.Equal(98, await TakeAsync("paid"));

        await RestartAsync((Action<ISiloBuilder>)OneCall + Plain + OneCall);
        Assert.Equal(97, await TakeAsync("paid"));
        Assert.True(Client.IsConnected);
        Assert.DoesNotContain(App.Warnings, warning => warning.Contains("swept", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Sentinel_AfterAFailover_LeadsTheProviderToTheNewPrimary()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await RedisServer.StartAsync("--replicaof", "127.0.0.1", $"{primary.Port}");
        await using var sentinel = await RedisServer.StartAsync("--sentinel");
        await sentinel.TellAsync($"SENTINEL MONITOR main 127.0.0.1 {primary.Port} 1");
        var host = await StartAsync(silo => silo.AddThrottleRedisStorage($"{sentinel.ConnectionString},serviceName=main"));
        await TakeAsync("paid");
        await primary.TellAsync("SET replicated yes");
        await replica.WaitForAsync("EXISTS replicated", ":1");

        await primary.StopAsync();
        await replica.TellAsync("REPLICAOF NO ONE");
        await sentinel.TellAsync($"SENTINEL REMOVE main\r\nSENTINEL MONITOR main 127.0.0.1 {replica.Port} 1");

        var probe = Grains.GetTokenBucket("paid", "probe");
        await Eventually.IsTrueAsync(async () => (await probe.AcquireAsync()).IsAllowed, "the new primary takes writes");
        Assert.Equal(98, await TakeAsync("paid"));
        await App.StopAsync(host);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task RedisCluster_ThroughTheApplicationsMultiplexer_IsListedOrWarnedOf(bool allowsAdmin)
    {
        await using var cluster = await RedisCluster.StartAsync();
        await using var own = await ConnectionMultiplexer.ConnectAsync($"{cluster.First.ConnectionString},allowAdmin={allowsAdmin}");
        await StartAsync(silo => silo.AddThrottleRedisStorage(own));
        await TakeAsync("paid");
        await RestartAsync(silo => silo.AddThrottleRedisStorage(own));

        var listing = Services.GetRequiredService<IBucketList>().ListAsync("paid", null, 100).AsTask();

        if (allowsAdmin)
        {
            Assert.Equal(20, (await listing)!.Buckets.Count);
        }
        else
        {
            await Assert.ThrowsAsync<FailureException>(() => listing);
        }

        Assert.Equal(!allowsAdmin, App.Warnings.Any(warning => warning.Contains("allowAdmin", StringComparison.Ordinal)));
        await App.StopAsync(App.Silos.Single());
    }

    [Fact]
    public async Task Redis_ThatIsFull_IsNamedInTheLogWithoutTheKey()
    {
        await StartAsync(silo => silo.AddThrottleRedisStorage(Client));
        await Redis.TellAsync("CONFIG SET maxmemory 1");

        var reply = await Grains.GetTokenBucket("paid", "ada").AcquireAsync();

        Assert.False(reply.IsAllowed);
        await Eventually.IsTrueAsync(
            () => App.Warnings.Any(warning => warning.Contains("maxmemory", StringComparison.Ordinal)), "the log has the cause");
        Assert.DoesNotContain(App.Warnings, warning => warning.Contains("paid/ada", StringComparison.Ordinal));
        await Redis.TellAsync("CONFIG SET maxmemory 0");
    }

    [Fact]
    public async Task Start_ThatWouldMissRecords_EndsWithTheCause()
    {
        await RefusesAsync("neither HOST:PORT", silo => silo.AddThrottleRedisStorage("not a host"));
        await RefusesAsync("no database", silo => silo.AddThrottleRedisStorage($"{Redis.ConnectionString},defaultDatabase=99"));
        await RefusesAsync("GetStorageKey", silo =>
        {
            OneCall(silo);
            silo.Services.Configure<RedisStorageOptions>("throttle", options => options.GetStorageKey = (_, grain) => $"{grain}");
        });

        await Offline.ChangeAsync(records => records.WriteAsync(RecordNames.Rules, null, "<rules/>"u8.ToArray()), false, default);
        await RefusesAsync("GrainStorageSerializer", OneCall);

        await Offline.ChangeAsync(records => records.WriteAsync(RecordNames.Import, null, [1]), false, default);
        await RefusesAsync(StartCheck.UnfinishedImport, OneCall);
    }

    private async Task RefusesAsync(string cause, Action<ISiloBuilder> addStorage)
    {
        var fault = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(addStorage));
        Assert.Contains(cause, fault.GetBaseException().Message, StringComparison.Ordinal);
    }
}
