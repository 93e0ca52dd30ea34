using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Tests.Cluster.Stores;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application's silo on a Redis with restricted rights, default settings or a past.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RentedRedisTests : RedisApplication
{
    private string Login => $"{Redis.ConnectionString},user=throttle,password=PASSWORD";

    private string? Warning => Services.GetServices<IHealthWarning>().JoinWarnings();

    [RedisFact]
    public async Task Silo_WithTheUserOfTheManual_KeepsBalances()
    {
        await Redis.TellAsync(RedisRightsTests.UserOfTheManual.Replace("~throttle/", "~shop/", StringComparison.Ordinal));
        await StartAsync(silo => silo.AddThrottleRedisStorage(Login));
        await TakeAsync("paid");

        await RestartAsync(OneCall);
        await TakeAsync("paid");
        await RestartAsync(silo => silo.AddThrottleRedisStorage(Login));

        Assert.Equal(97, await TakeAsync("paid"));
    }

    [RedisFact]
    public async Task Silo_WithoutTheRightToWrite_NamesItAndDoesNotStart()
    {
        await Redis.TellAsync($"{RedisRightsTests.UserOfTheManual} ~shop/* -hset");

        var thrown = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(silo => silo.AddThrottleRedisStorage(Login)));

        Assert.IsType<OrleansConfigurationException>(thrown.GetBaseException());
        Assert.Contains("grant HSET", thrown.GetBaseException().Message, StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Silo_WithoutTheRightToChooseItsDatabase_NamesItAndDoesNotStart()
    {
        await Redis.TellAsync($"{RedisRightsTests.UserOfTheManual} ~shop/* -select");
        var login = $"{Login},defaultDatabase=2";

        var thrown = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(silo => silo.AddThrottleRedisStorage(login)));

        Assert.Contains("grant SELECT", thrown.GetBaseException().Message, StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Silo_WithAMultiplexerThatIsNoAdmin_WarnsOfEvictionAndOfAMissingLog()
    {
        await Redis.TellAsync("CONFIG SET maxmemory-policy allkeys-lru\r\nCONFIG SET appendonly no");

        await StartAsync(silo => silo.AddThrottleRedisStorage(Client));

        Assert.Contains("allkeys-lru", Warning, StringComparison.Ordinal);
        Assert.Contains("appendonly off", Warning, StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Silo_WithoutBalancesOrQueues_NeedsNoLog()
    {
        await Redis.TellAsync("CONFIG SET appendonly no");
        App.Rules = [App.Rules[1]];

        await StartAsync(OneCall);

        Assert.Null(Warning);
    }

    [RedisFact]
    public async Task Balances_WrittenWithAnEntryExpiry_LoseItAfterTheSwitch()
    {
        await StartAsync(silo => silo.AddRedisGrainStorage("throttle", options =>
        {
            options.ConfigurationOptions = ConfigurationOptions.Parse(Redis.ConnectionString);
            options.EntryExpiry = TimeSpan.FromDays(30);
        }));
        await TakeAsync("paid");
        Assert.All(KeysWith("/paid/"), key => Assert.True(Expires(key)));

        await RestartAsync(OneCall);

        await Eventually.IsTrueAsync(() => !KeysWith("shop/state/").Any(Expires), "no record has a time to live");
        Assert.Equal(98, await TakeAsync("paid"));

        bool Expires(string key) => Client.GetDatabase().KeyTimeToLive(key) is not null;
    }

    [RedisFact]
    public async Task Redis_ComesBackEmpty_TheBalancesInMemoryAreWrittenBack()
    {
        await StartAsync(OneCall);
        await Grains.GetTokenBucket("paid", "acme").AcquireAsync(40);
        await Redis.StopAsync();
        await Eventually.IsTrueAsync(
            () => App.Warnings.Any(line => line.Contains("cannot be used", StringComparison.Ordinal)), "the outage is noticed");

        await Redis.StartAgainAsync();

        await Redis.WaitForAsync("KEYS */paid/*", "acme");
        await RestartAsync(OneCall);
        Assert.Equal(60, (await Grains.GetTokenBucket("paid", "acme").AcquireAsync(0)).Remaining);
    }
}
