namespace Throttle.Tests.Cluster.Subscriptions;

public sealed class StoredPlanTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task StoredPlan_AfterARestart_IsInForceListedAndAudited(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync("PUT /v1/overrides/api/ann {'plan':'small'}", "PUT /v1/overrides/api/ann {'plan':'pro'}");

        await server.StartAsync();

        var shown = await server.ReadAsync("/v1/overrides/api/ann");
        var entry = (await server.SendAsync("GET /v1/audit")).GetProperty("entries")[0];
        Assert.Equal("""{"rule":"api","key":"ann","author":"local","plan":"pro"}""", shown);
        Assert.Equal("plan small plan pro", entry.Fields("before", "after"));
        Assert.Equal("9999", (await server.AskAsync("ann", "ended")).Fields("remaining"));
        await server.SendAsync($"PUT /v1/overrides/api/bob {shown}");
    }

    [Theory]
    [InlineData("api", "{'plan':'gold'}", "use default, small, pro, prepaid, partner, ended")]
    [InlineData("api", "{'plan':'pro','limit':{'algorithm':'unlimited'}}", "use one of them")]
    [InlineData("api", "{'plan':null}", "has no value")]
    [InlineData("weekly", "{'plan':'default'}", "has no plans")]
    public async Task StoredPlan_WithAFault_IsRefused(string rule, string body, string advice)
    {
        await using var server = await PlanServer.StartAsync(isStored: false);

        var problem = await server.SendAsync($"PUT /v1/overrides/{rule}/ann {body}", 400);

        Assert.Contains(advice, $"{Assert.Single(problem.GetProperty("faults").EnumerateArray())}", StringComparison.Ordinal);
    }
}
