namespace Throttle.Tests.Cluster.Subscriptions;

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
}
