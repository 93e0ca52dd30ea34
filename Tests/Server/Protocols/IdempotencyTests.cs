using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Failures;
using Throttle.Server.Http;

namespace Throttle.Tests.Server.Protocols;

/// <summary>Ids that contradict each other, and calls whose answer is lost.</summary>
public sealed class IdempotencyTests : IAsyncLifetime
{
    private const string Block = "PUT /v1/overrides/a-paid/x {'limit':{'algorithm':'block'}}";
    private ProtocolNode _node = null!;

    public async Task InitializeAsync() => _node = await ProtocolNode.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Header_ThatIsInvalidOrDiffersFromTheBody_IsRefused()
    {
        string[] calls =
        [
            "POST /v1/acquire {'rule':'a-paid','key':'x','id':'one'}",
            "POST /v1/holds {'attributes':{'team':'a','user':'x'},'id':'one'}",
            "POST /v1/return {'rule':'a-paid','key':'x','id':'one'}",
            "POST /v1/buckets/a-paid/x/credit {'permits':1,'id':'one'}",
            "POST /v1/queues/a-mail/x?id=one work",
            "gRPC Acquire {'rule':'a-paid','key':'x','id':'one'}",
            "gRPC Debit {'rule':'a-paid','key':'x','permits':1,'id':'one'}",
            "gRPC ResetBucket {'rule':'a-paid','key':'x','id':'one'}",
        ];
        await Assert.AllAsync(calls, async call => Assert.Equal(400, (await _node.SendAsync(call, id: "other")).Status));

        Assert.Equal(100, await _node.RemainingAsync("x"));
        Assert.Equal(400, (await _node.SendAsync(Block, id: "\"\"")).Status);
        Assert.Equal(400, (await _node.SendAsync(Block, id: new('x', 201))).Status);
        Assert.Equal(200, (await _node.SendAsync(Block, id: new('x', 200))).Status);
    }

    [Fact]
    public async Task Batch_WithAHeader_ChargesEachRequestOnce()
    {
        const string Batch = "POST /v1/acquire [{'rule':'a-paid','key':'x'},{'rule':'a-paid','key':'x'},{'rule':'a-paid','key':'x','id':'own'}]";
        await _node.SendAsync(Batch, id: new('x', 200));

        var again = await _node.SendAsync(Batch, id: new('x', 200));

        Assert.Equal([true, true, true], JsonElement.Parse(again.Text).EnumerateArray().Select(answer => answer.GetProperty("repeated").GetBoolean()));
        Assert.Equal(97, await _node.RemainingAsync("x"));
    }

    [Fact]
    public async Task Edit_RepeatedAfterAnotherOne_GetsItsFirstAnswerForADay()
    {
        Assert.Equal(400, (await _node.SendAsync("PUT /v1/overrides/a-paid/x {}", id: "1")).Status);
        var first = await _node.SendAsync(Block, id: "1");
        await _node.SendAsync("DELETE /v1/overrides/a-paid/x");
        _node.Server.VirtualClock!.Advance(TimeSpan.FromDays(1) - TimeSpan.FromTicks(1));

        Assert.Equal(first with { IsRepeated = true }, await _node.SendAsync(Block, id: "1"));
        Assert.Equal("id-reused", (await _node.SendAsync(Block.Replace("block", "unlimited", StringComparison.Ordinal), id: "1"))["code"]);
        Assert.Equal(0, _node.Server.Rules.Overrides.Count);
        Assert.Equal(401, (await _node.SendAsync(Block, token: null, id: "1")).Status);
        Assert.False((await _node.SendAsync(Block, "edit", id: "1")).IsRepeated);
        _node.Server.VirtualClock.Advance(TimeSpan.FromTicks(1));
        Assert.Equal(first, await _node.SendAsync(Block, id: "1"));
    }

    [Fact]
    public async Task Repeat_WhileTheFirstCallRuns_IsRefused()
    {
        var (replay, answer) = (new AnswerReplay(new() { Clock = _node.Server.VirtualClock! }), new TaskCompletionSource<byte[]?>());
        var context = new DefaultHttpContext { Request = { Headers = { ["Idempotency-Key"] = "1" } } };
        var first = replay.RunAsync(context, [], isEdit: true, () => answer.Task);

        var refused = await Assert.ThrowsAsync<ApiProblemException>(() => replay.RunAsync(context, [], isEdit: true, () => throw new InvalidOperationException()));
        answer.SetResult([7]);

        Assert.Equal(409, refused.Problem.Status);
        Assert.Null(await first);
        Assert.Equal([7], await replay.RunAsync(context, [], isEdit: true, () => throw new InvalidOperationException()));
    }

    /// <summary>The times in these answers count from the request, so an old answer would be wrong.</summary>
    [Theory]
    [InlineData("POST /v1/start {'attributes':{'user':'x'},'at':1767225600}")]
    [InlineData("POST /v1/begin {'attributes':{'user':'x'},'at':1767225600}")]
    [InlineData("gRPC Start {'request':{},'at':'2026-01-01T00:00:00Z'}")]
    public async Task Start_Repeated_GetsAFreshAnswer(string call)
    {
        await _node.SendAsync(call, id: "1");

        Assert.True(await _node.SendAsync(call, id: "1") is { Status: 200, IsRepeated: false });
    }

    /// <summary>The header is that of the proxy's client, which would pass for free with a constant one.</summary>
    [Fact]
    public async Task ForwardAuth_WithAHeader_CountsEachRequest()
    {
        await _node.SendAsync("POST /v1/forward-auth?attribute=team:a&attribute=user:x", id: "1");
        await _node.SendAsync("POST /v1/forward-auth?attribute=team:a&attribute=user:x", id: "1");

        Assert.Equal(98, await _node.RemainingAsync("x"));
    }

    [Theory]
    [InlineData("POST /v1/holds {'attributes':{'team':'a','user':'x'},'cost':5}", 95, "")]
    [InlineData("gRPC Hold {'rule':'a-paid','key':'x','cost':5}", 95, "")]
    [InlineData("RESP THROTTLE.HOLD a-paid x 5", 95, "")]
    [InlineData("POST /v1/buckets/a-paid/x/credit {'permits':5}", 105, "credit x 100 105")]
    [InlineData("POST /v1/buckets/a-paid/x/debit {'permits':5}", 95, "debit x 100 95")]
    [InlineData("POST /v1/return {'rule':'a-paid','key':'x','cost':5}", 105, "return x 100 105")]
    [InlineData("gRPC Return {'request':{'rule':'a-paid','key':'x','cost':5}}", 105, "return x 100 105")]
    [InlineData("RESP THROTTLE.RETURN a-paid x 5", 105, "return x 100 105")]
    public async Task Call_WhoseAnswerIsLost_TellsTheIdWithWhichItCountsOnce(string call, long balance, string audit)
    {
        _node.Throttle.Failure = Failure.Of(FailureReason.NoAnswer);
        var lost = await _node.SendAsync(call);
        _node.Throttle.Failure = null;

        Assert.Matches("outcomeUnknown\": ?true|outcome-unknown,1|outcome is unknown", lost.Text);
        var id = Regex.Match(lost.Text, "[-0-9a-f]{36}").Value;
        Assert.True((await _node.SendAsync(call, id: id)).IsRepeated);
        Assert.True((await _node.SendAsync(call, id: id)).IsRepeated);
        Assert.Equal((balance, audit), (await _node.RemainingAsync("x"), string.Join(';', await _node.AuditAsync())));
    }

    [Theory]
    [InlineData("POST /v1/buckets/a-paid/X/credit {'permits':5,'id':'order'}", "credit x 100 105")]
    [InlineData("POST /v1/return {'rule':'a-paid','key':'X','cost':5,'id':'order'}", "return x 100 105")]
    public async Task Change_WhoseAnswerIsLostAndThatIsNotRepeated_IsRecordedOnce(string call, string audit)
    {
        _node.Throttle.Failure = Failure.Of(FailureReason.NoAnswer);
        await _node.SendAsync(call);
        _node.Throttle.Failure = null;
        Assert.Empty(await _node.AuditAsync());

        _node.Server.VirtualClock!.Advance(TimeSpan.FromSeconds(1));

        await Eventually.IsTrueAsync(async () => (await _node.AuditAsync()).Length > 0, "the change is recorded");
        await _node.SendAsync(call.Replace('X', 'x'));
        Assert.Equal([audit], await _node.AuditAsync());
    }

    [Fact]
    public async Task Change_ThatFails_IsNeitherASuccessNorInTheAuditLog()
    {
        _node.Throttle.Failure = Failure.Of(FailureReason.Overloaded);
        string[] calls =
        [
            "POST /v1/buckets/a-paid/x/credit {'permits':5}", "gRPC Debit {'rule':'a-paid','key':'x','permits':5,'id':'1'}",
            "POST /v1/return {'rule':'a-paid','key':'x'}", "gRPC Return {'request':{'rule':'a-paid','key':'x'}}", "RESP THROTTLE.RETURN a-paid x",
            "DELETE /v1/buckets/a-paid/x", "gRPC ResetBucket {'rule':'a-paid','key':'x'}", "RESP THROTTLE.RESET a-paid x",
        ];

        await Assert.AllAsync(calls, async call =>
        {
            var reply = await _node.SendAsync(call);
            Assert.Equal(503, reply.Status);
            Assert.DoesNotContain("unknown", reply.Text, StringComparison.OrdinalIgnoreCase);
        });
        Assert.Empty(await _node.AuditAsync());
    }

    [Fact]
    public async Task Settlement_ThatFailsUnderOneRule_IsNoSuccess()
    {
        string[] lines = ["DELETE /v1/holds/$hold", "gRPC Settle {'hold':'$hold'}", "gRPC Commit {'reservationId':'$hold'}", "RESP THROTTLE.SETTLE $hold 1"];
        await Assert.AllAsync(lines, async line =>
        {
            var (call, _) = await _node.PrepareAsync(line);
            (_node.Throttle.Failure, _node.Throttle.Rule) = (Failure.Of(FailureReason.NoAnswer), "a-jobs");
            var failed = await _node.SendAsync(call);
            _node.Throttle.Failure = null;
            Assert.Equal((503, 200), (failed.Status, (await _node.SendAsync(call)).Status));
        });
    }

    [Fact]
    public async Task Settlement_InOtherTermsThanTheCost_IsRefused()
    {
        var hold = (await _node.SendAsync("POST /v1/holds {'attributes':{'team':'a','model':'x','words':10}}"))["hold"];

        Assert.Equal(400, (await _node.SendAsync($"POST /v1/holds/{hold}/settle {{'attributes':{{'tokens':30}}}}")).Status);
        Assert.Equal(400, (await _node.SendAsync($"gRPC Settle {{'hold':'{hold}','attributes':{{'tokens':'30'}}}}")).Status);
        Assert.Equal(200, (await _node.SendAsync($"POST /v1/holds/{hold}/settle {{'attributes':{{'words':30}}}}")).Status);
        Assert.Equal(70, await _node.RemainingAsync("x", "a-text"));
    }
}
