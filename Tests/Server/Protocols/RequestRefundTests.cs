namespace Throttle.Tests.Server.Protocols;

public sealed class RequestRefundTests
{
    [Theory]
    [InlineData("POST /v1/return {'attributes':{'team':'a','user':'x'},'cost':30}")]
    [InlineData("POST /v1/return {'rule':'a-paid','key':'X','cost':30}")]
    [InlineData("RESP THROTTLE.RETURN a-paid x 30")]
    [InlineData("gRPC Return {'request':{'attributes':{'team':'a','user':'x'},'cost':30}}")]
    public async Task Refund_UnderTheIdOfAHold_EndsIt(string refund)
    {
        const string Hold = "POST /v1/holds {'attributes':{'team':'a','user':'x'},'cost':30}";
        await using var node = await ProtocolNode.StartAsync();
        var hold = (await node.SendAsync(Hold, id: "job"))["hold"];

        await node.SendAsync(refund, id: "job");
        await node.SendAsync($"DELETE /v1/holds/{hold}");
        Assert.Equal(100, await node.RemainingAsync("x"));

        await node.SendAsync(Hold, id: "job");
        Assert.Equal(70, await node.RemainingAsync("x"));
        Assert.Equal(["return x 70 100"], await node.AuditAsync());
    }

    [Theory]
    [InlineData("POST /v1/return {'rule':'a-paid','key':'x','cost':30}", "\"returned\":false")]
    [InlineData("RESP THROTTLE.RETURN a-paid x 30", "returned,0")]
    public async Task Refund_OfACancelledHold_SaysThatNothingCameBack(string refund, string returned)
    {
        await using var node = await ProtocolNode.StartAsync();
        var hold = (await node.SendAsync("POST /v1/holds {'attributes':{'team':'a','user':'x'},'cost':30}", id: "job"))["hold"];
        await node.SendAsync($"DELETE /v1/holds/{hold}");

        Assert.Contains(returned, (await node.SendAsync(refund, id: "job")).Text, StringComparison.Ordinal);
        Assert.Contains(returned, (await node.SendAsync(refund, id: "job")).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST /v1/acquire {'attributes':{'member':'x'},'cost':30}", "paidBy")]
    [InlineData("RESP THROTTLE.ACQUIRE month x 30", "paid-by")]
    [InlineData("gRPC Acquire {'rule':'month','key':'x','cost':30}", "paidBy")]
    public async Task Refund_OfARequestThatOverflowed_ReachesThePayerOfItsAnswer(string acquire, string field)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/wallet {'key':['member'],'limit':{'algorithm':'credits','initial':100,'max':100}}");
        await node.SendAsync("PUT /v1/rules/month {'key':['member'],'overflow':'wallet','limit':{'algorithm':'credits','max':10}}");

        Assert.Matches($@"{field}\W+wallet", (await node.SendAsync(acquire)).Text);
        Assert.Matches($@"{field}\W+wallet", (await node.SendAsync(acquire, id: "job")).Text);

        const string Refund = "POST /v1/return {'attributes':{'member':'x'},'cost':30}";
        Assert.Equal(400, (await node.SendAsync(Refund)).Status);
        Assert.Equal(200, (await node.SendAsync(Refund, id: "job")).Status);
        Assert.Equal(70, await node.RemainingAsync("x", "wallet"));
    }

    [Theory]
    [InlineData("POST /v1/return {'attributes':{'member':'x'},'cost':3,'id':'ID','paidBy':'PAYER'}")]
    [InlineData("POST /v1/return {'rule':'month','key':'x','cost':3,'paidBy':'PAYER'}")]
    [InlineData("RESP THROTTLE.RETURN month x 3 id ID paid-by PAYER")]
    [InlineData("RESP THROTTLE.RETURN month x 3 paid-by PAYER")]
    [InlineData("RESP THROTTLE.RETURN ATTR member x paid-by PAYER COST 3")]
    [InlineData("gRPC Return {'request':{'attributes':{'member':'x'},'cost':3},'id':'ID','paidBy':'PAYER'}")]
    public async Task Refund_OfAnUnknownRequest_ReachesTheNamedPayer(string refund)
    {
        await using var node = await StartOverflowedAsync();
        string By(string payer) => refund.Replace("PAYER", payer, StringComparison.Ordinal).Replace("ID", payer, StringComparison.Ordinal);

        Assert.Contains("paidBy names no rule", (await node.SendAsync(By("a-paid"))).Text, StringComparison.Ordinal);
        await node.SendAsync(By("wallet"));
        Assert.Equal((0, 93), (await node.RemainingAsync("x", "month"), await node.RemainingAsync("x", "wallet")));
        await node.SendAsync(By("month"));
        Assert.Equal((3, 93), (await node.RemainingAsync("x", "month"), await node.RemainingAsync("x", "wallet")));
    }

    [Fact]
    public async Task Refund_WithoutAnyOverflow_ReadsPaidByAsAnAttribute()
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/wallet {'key':['paid-by'],'limit':{'algorithm':'credits','initial':100,'max':100}}");
        await node.SendAsync("RESP THROTTLE.ACQUIRE wallet x 10");

        await node.SendAsync("RESP THROTTLE.RETURN ATTR shop 1 paid-by x COST 3");

        Assert.Equal(93, await node.RemainingAsync("x", "wallet"));
    }

    [Fact]
    public async Task Refund_ByRuleAndKey_NeedsThePayerOnlyUnderTheCallersId()
    {
        const string Refund = "POST /v1/return {'rule':'month','key':'x','cost':3}";
        await using var node = await StartOverflowedAsync();

        Assert.Equal(400, (await node.SendAsync(Refund, id: "job")).Status);
        Assert.Equal(200, (await node.SendAsync(Refund)).Status);

        Assert.Equal(3, await node.RemainingAsync("x", "month"));
    }

    [Theory]
    [InlineData("POST /v1/return {'rule':'a-month','key':'x','cost':3,'paidBy':'wallet'}")]
    [InlineData("RESP THROTTLE.RETURN a-month x 3 PAID-BY wallet")]
    [InlineData("gRPC Return {'request':{'rule':'a-month','key':'x','cost':3},'paidBy':'wallet'}")]
    public async Task Refund_ToANamedPayer_NeedsATokenThatCoversIt(string refund)
    {
        await using var node = await StartOverflowedAsync();
        await node.SendAsync("PUT /v1/rules/a-month {'key':['member'],'overflow':'wallet','limit':{'algorithm':'credits','max':10}}");

        await node.SendAsync(refund, token: "refund:a");
        Assert.Equal(90, await node.RemainingAsync("x", "wallet"));
        await node.SendAsync(refund, token: "refund");
        Assert.Equal(93, await node.RemainingAsync("x", "wallet"));
    }

    [Theory]
    [InlineData("POST /v1/return {'rule':'logins','key':'x','at':INSTANT}")]
    [InlineData("RESP THROTTLE.RETURN logins x AT INSTANT")]
    [InlineData("RESP THROTTLE.RETURN logins x 1 at INSTANT ID INSTANT")]
    public async Task Refund_OfAnAnswerThatAnotherServerCountedLocally_LeavesTheRealBucketAlone(string refund)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/logins {'key':['ip'],'on-error':'local','limit':{'algorithm':'gcra','rate':'1/h','burst':5}}");
        await node.SendAsync("RESP THROTTLE.ACQUIRE logins x 5");

        await node.SendAsync(refund.Replace("INSTANT", "1767225600.0000005", StringComparison.Ordinal));
        Assert.Equal(0, await node.RemainingAsync("x", "logins"));
        await node.SendAsync(refund.Replace("INSTANT", "1767225600", StringComparison.Ordinal));
        Assert.Equal(1, await node.RemainingAsync("x", "logins"));
    }

    [Fact]
    public async Task Refund_OfALocalAnswer_SaysSoAndRecordsNoChangeOfTheRealBucket()
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/logins {'key':['ip'],'on-error':'local','limit':{'algorithm':'gcra','rate':'1/h','burst':5}}");
        await node.SendAsync("RESP THROTTLE.ACQUIRE logins x 5");

        var answer = await node.SendAsync("POST /v1/return {'rule':'logins','key':'x','at':1767225600.0000005}");

        Assert.Contains("\"local\":true", answer.Text, StringComparison.Ordinal);
        Assert.Equal("return x", (await node.AuditAsync())[^1].Split('.')[^1]);
    }

    private static async Task<ProtocolNode> StartOverflowedAsync()
    {
        var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/wallet {'key':['member'],'limit':{'algorithm':'credits','initial':100,'max':100}}");
        await node.SendAsync(
            "PUT /v1/rules/month {'key':['member'],'overflow':'wallet','limit':{'algorithm':'credits','initial':10,'max':10}}");
        await node.SendAsync("RESP THROTTLE.ACQUIRE month x 10");
        await node.SendAsync("RESP THROTTLE.ACQUIRE month x 10");
        return node;
    }
}
