using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Subscriptions;

[Trait("Category", "Exhaustive")]
public sealed class ExplainedPlanTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Explain_UnderPlans_NamesTheAssumedPlanAndItsSource(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.AskAsync("ann", "ended", status: 429);
        Assert.Equal("default default True 10 ['prepaid','ended']", await ExplainAsync(server));
        Assert.StartsWith("The key's plan is not known", await SentencesAsync(server), StringComparison.Ordinal);

        await server.AskAsync("ann", "pro", 6000);
        Assert.Equal("ended given False  -", await ExplainAsync(server, "&plan=ended"));
        Assert.Equal("small given False 0 -", await ExplainAsync(server, "&plan=small"));
        Assert.Equal("pro lastRequest True 4000 ['small','prepaid','ended']", await ExplainAsync(server));
        await server.SendAsync("GET /v1/explain?rule=api&key=ann&plan=gold", 400);

        await server.SendAsync("PUT /v1/overrides/api/ann {'plan':'ended'}");
        Assert.Equal("ended override False  -", await ExplainAsync(server, "&plan=pro"));
        Assert.Contains("blocked: Your subscription has ended. The", await SentencesAsync(server), StringComparison.Ordinal);

        await server.SendAsync("PUT /v1/overrides/api/ann {'limit':{'limit':7000,'calendar':'month'}}");
        Assert.Equal("- - True 1000 -", await ExplainAsync(server, "&plan=ended"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Explain_DuringAPause_NamesItsEnd(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.AskAsync("ann", "pro", 5);

        await server.Server.Throttle.PauseAsync(new([("user", "ann"), ("plan", "pro")]), TimeSpan.FromMinutes(10));

        Assert.Contains("paused until 2026-01-01 12:10:00 UTC", await SentencesAsync(server), StringComparison.Ordinal);
        await server.SendAsync("POST /v1/clock {'advance':'10m'}");
        Assert.DoesNotContain("paused", await SentencesAsync(server), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Explain_OfAnExhaustedQuotaWithOverflow_NamesTheOtherRule(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(
            "PUT /v1/rules/wallet {'key':'user','only-by-name':true,'limit':{'algorithm':'credits','max':9,'initial':1}}",
            "PUT /v1/rules/api {'key':'user','overflow':'wallet','limit':{'algorithm':'fixed-window','limit':1,'calendar':'day'}}");

        await server.AskAsync("ann", "any");
        Assert.Equal(
            "A request for one permit would be allowed, and rule 'wallet' would pay: it has 1 left. This rule has 0 of 1 left.",
            await SentencesAsync(server));

        await server.AskAsync("ann", "any");
        Assert.Contains("into rule 'wallet', which would refuse", await SentencesAsync(server), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_AfterTheStoredPlanWasRemoved_SaysThatTheOverrideRests()
    {
        await using var server = await PlanServer.StartAsync(isStored: false);
        await server.SendAsync("PUT /v1/overrides/api/ann {'plan':'pro'}");

        await server.SendAsync("PUT /v1/rules/api {'key':'user','limit':{'algorithm':'fixed-window','limit':5,'calendar':'day'}}");

        Assert.Contains("override (plan pro) does not apply", await SentencesAsync(server), StringComparison.Ordinal);
    }

    private static async Task<string> ExplainAsync(DataServer server, string query = "")
    {
        var answer = await server.SendAsync($"GET /v1/explain?rule=api&key=ann{query}");
        return answer.Fields("plan", "planSource", "wouldAllow", "remaining", "refusingPlans");
    }

    private static async Task<string> SentencesAsync(DataServer server) =>
        (await server.SendAsync("GET /v1/explain?rule=api&key=ann")).Fields("explanation");
}
