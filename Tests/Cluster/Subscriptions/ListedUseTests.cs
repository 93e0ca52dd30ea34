using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Subscriptions;

[Trait("Category", "Exhaustive")]
public sealed class ListedUseTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task List_UnderAnyPlanOrOverride_ShowsTheRealUse(bool isStored, bool isRestarted)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        foreach (var user in new[] { "blocked", "lowered", "paying", "plain", "resting", "unlimited" })
        {
            await server.AskAsync(user, "pro", 6000);
        }

        await server.AskAsync("resting", "free");
        await server.SendAllAsync(
            "PUT /v1/overrides/api/blocked {'limit':{'algorithm':'block'}}",
            "PUT /v1/overrides/api/unlimited {'limit':{'algorithm':'unlimited'}}",
            "POST /v1/buckets/api/paying/credit {'permits':50}");
        await server.AskAsync("lowered", "small", status: 429);
        await server.AskAsync("paying", "prepaid");
        await server.SendAsync("POST /v1/clock {'advance':'10s'}");
        await (isRestarted ? server.StartAsync() : Task.CompletedTask);

        Assert.Equal(
            [
                "blocked fixed-window 10000 6000 4000 -",
                "lowered fixed-window 1000 6000 0 -",
                "paying credits 100000 - 49 6000",
                "plain fixed-window 10000 6000 4000 -",
                "resting token-bucket 10 0 10 6001",
                "unlimited fixed-window 10000 6000 4000 -",
            ],
            await ListAsync(server, "api"));
        Assert.Equal("fixed-window 6000", (await server.SendAsync("GET /v1/buckets/api/lowered")).Fields("algorithm", "used"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task List_OfARuleWithoutPlans_ShowsTheUseAboveALoweredLimit(bool isStored, bool isRestarted)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(
            "POST /v1/acquire {'attributes':{'team':'a'},'cost':600}",
            "POST /v1/acquire {'attributes':{'team':'b'},'cost':600}",
            "PUT /v1/overrides/weekly/a {'limit':{'limit':100,'calendar':'week'}}",
            "PUT /v1/overrides/weekly/b {'limit':{'algorithm':'block'}}");
        await (isRestarted ? server.StartAsync() : Task.CompletedTask);

        Assert.Equal(["a fixed-window 100 600 0 -", "b fixed-window 1000 600 400 -"], await ListAsync(server, "weekly"));
    }

    private static async Task<string[]> ListAsync(DataServer server, string rule) =>
    [
        .. (await server.SendAsync($"GET /v1/buckets/{rule}")).GetProperty("buckets").EnumerateArray()
            .Select(row => row.Fields("key", "algorithm", "limit", "used", "remaining", "restingUse"))
            .Order(StringComparer.Ordinal),
    ];
}
