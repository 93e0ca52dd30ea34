using System.Text.Json;

namespace Throttle.Tests.Server.Protocols;

public sealed class RestingListTests
{
    [Fact]
    public async Task List_OfARemovedRule_ShowsItsBalancesUntilTheyArePurged()
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("POST /v1/buckets/a-paid/ann/credit {'permits':500}");
        await node.SendAsync("POST /v1/buckets/a-paid/bob/debit {'permits':120}");
        await node.SendAsync("POST /v1/rules/a-paid/rename {'to':'a-wallet'}");
        Assert.Equal(404, (await node.SendAsync("GET /v1/buckets/a-paid")).Status);
        await node.SendAsync("DELETE /v1/rules/a-wallet");

        Assert.Equal(["ann 600 600", "bob 0 -20"], await ListAsync(node, "a-wallet"));
        Assert.Equal(await ListAsync(node, "a-wallet"), await ListAsync(node, "a-paid"));
        Assert.Equal(404, (await node.SendAsync("GET /v1/buckets/a-wallet", token: "read:a")).Status);
        Assert.Equal(404, (await node.SendAsync("GET /v1/buckets/a-walet")).Status);
        await node.SendAsync("POST /v1/rules/a-wallet/purge");
        Assert.Empty(await ListAsync(node, "a-wallet"));
    }

    [Fact]
    public async Task List_UnderAnotherAlgorithm_ShowsTheRestingBalance()
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("POST /v1/buckets/a-paid/ann/credit {'permits':500}");

        await node.SendAsync("PUT /v1/rules/a-paid {'key':['user'],'limit':{'algorithm':'token-bucket','capacity':10,'refill':'10/m'}}");

        Assert.Equal(["ann 10 600"], await ListAsync(node, "a-paid"));
    }

    private static async Task<string[]> ListAsync(ProtocolNode node, string rule) =>
    [
        .. JsonElement.Parse((await node.SendAsync($"GET /v1/buckets/{rule}"))["buckets"]).EnumerateArray()
            .Select(row => $"{row.GetProperty("key")} {row.GetProperty("remaining")} {row.GetProperty("balance")}").Order(StringComparer.Ordinal),
    ];
}
