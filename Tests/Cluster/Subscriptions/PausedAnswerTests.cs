namespace Throttle.Tests.Cluster.Subscriptions;

[Trait("Category", "Exhaustive")]
public sealed class PausedAnswerTests
{
    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(false, ",'id':'a'")]
    [InlineData(true, ",'id':'a'")]
    public async Task Refusal_NamesAPauseOnlyWhileItLasts(bool isStored, string id)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        var request = $"POST /v1/acquire {{'attributes':{{'team':'red','user':'ann'}}{id}}}";
        await server.SendAsync("POST /v1/pause {'rule':'weekly','key':'red','duration':600}");

        Assert.Equal("the key is paused 600", (await server.SendAsync(request, 429)).Fields("reason", "retryAfter"));

        await server.SendAllAsync("POST /v1/clock {'advance':'10m'}", "POST /v1/acquire {'attributes':{'team':'red'},'cost':1000}");
        Assert.Equal("-", (await server.SendAsync(request, 429)).Fields("reason"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refusal_OfAnExhaustedQuotaWithOverflow_NamesItsPause(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAllAsync(
            "PUT /v1/rules/wallet {'key':'user','limit':{'algorithm':'credits','max':9,'initial':9}}",
            "PUT /v1/rules/api {'key':'user','overflow':'wallet','limit':{'algorithm':'fixed-window','limit':1,'calendar':'day'}}");
        await server.AskAsync("ann", "any");

        await server.SendAsync("POST /v1/pause {'rule':'wallet','key':'ann','duration':60}");
        var explanation = await server.ReadAsync("/v1/explain?rule=api&key=ann");
        Assert.Contains("refuse it for 1m, because the key is paused there", explanation, StringComparison.Ordinal);

        await server.SendAsync("POST /v1/pause {'rule':'api','key':'ann','duration':600}");

        Assert.Equal("the key is paused", (await server.AskAsync("ann", "any", status: 429)).Fields("reason"));
    }
}
