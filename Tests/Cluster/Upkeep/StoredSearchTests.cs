namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class StoredSearchTests
{
    [Fact]
    public async Task Search_AfterARestart_FindsStoredBucketsWithPlanAndBalances()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAllAsync(
            "POST /v1/buckets/prepaid/Ada/debit {'permits':30}",
            "POST /v1/buckets/plans/Ada/credit {'permits':7,'plan':'paid'}",
            "POST /v1/acquire {'attributes':{'plans':'Ada','user':'ADA','path':'/a'}}",
            "POST /v1/acquire {'attributes':{'user':'adam','path':'/a'}}");
        Assert.EndsWith("\"requests\":{\"allowed\":2,\"refused\":0}}", await server.ReadAsync("/v1/series?span=1h"), StringComparison.Ordinal);
        await server.StartAsync();
        var stored = await server.StoredAsync();

        var found = await server.SendAsync("GET /v1/search?key=Ada");

        Assert.Equal(
            ["prepaid Ada -30 ", "pairs ada|/a  ", "plans Ada 7 [\"default\"]"],
            found.GetProperty("keys").EnumerateArray().Select(own =>
                $"{own.GetProperty("rule")} {own.GetProperty("key")} {(own.GetProperty("bucket").TryGetProperty("balance", out var balance) ? balance : "")} {own.GetProperty("plans")}"));
        Assert.StartsWith("""{"known":false,"keys":[],"overrides":[],"incomplete":[]""", await server.ReadAsync("/v1/search?key=Eve"), StringComparison.Ordinal);
        Assert.Equal(stored, await server.StoredAsync());
    }
}
