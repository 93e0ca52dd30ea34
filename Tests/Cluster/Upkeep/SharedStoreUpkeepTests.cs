namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class SharedStoreUpkeepTests
{
    [RedisFact]
    public async Task Redis_AfterARestart_ListsErasesAndExpires()
    {
        await using var redis = await RedisServer.StartAsync();
        await RunAsync("Cluster:Redis", redis.ConnectionString);
    }

    [PostgresFact]
    public async Task Postgres_AfterARestart_ListsErasesAndExpires()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunAsync("Cluster:Postgres", postgres.ConnectionString);
    }

    private static async Task RunAsync(string setting, string connection)
    {
        await using var server = new DataServer { SharedStore = (setting, connection) };
        await server.StartAsync();
        await server.SendAllAsync(
            "POST /v1/buckets/prepaid/a*/credit {'permits':5}",
            "POST /v1/buckets/prepaid/ab/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'daily':'a*','user':'A*','path':'/x/y'}}",
            "POST /v1/acquire {'attributes':{'daily':'never/returns'}}");

        await server.StartAsync();
        var listed = (await server.SendAsync("GET /v1/buckets/prepaid")).GetProperty("buckets").EnumerateArray();
        Assert.Equal(["a* 5", "ab 7"], listed.Select(bucket => $"{bucket.GetProperty("key")} {bucket.GetProperty("remaining")}"));

        await server.SendAsync("POST /v1/erase {'value':'a*'}");
        Assert.Equal(["bucket daily/never/returns", "bucket prepaid/ab"], await server.StoredAsync());

        await server.StartAfterOthersAsync(TimeSpan.FromDays(2));
        await Eventually.IsTrueAsync(async () => await server.StoredAsync() is ["bucket prepaid/ab"], "only the balance is left");
        Assert.Equal((0, 7), (await server.RemainingAsync("prepaid/a*"), await server.RemainingAsync("prepaid/ab")));
    }
}
