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
}
