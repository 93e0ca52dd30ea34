using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Remote;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Remote;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Tests.Server.Protocols;

/// <summary>Credits, debits, refunds and holds of balances.</summary>
public sealed class BalanceTests : IAsyncLifetime
{
    private ProtocolNode _node = null!;

    public async Task InitializeAsync() => _node = await ProtocolNode.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Debit_UpToTheDebt_ShowsANegativeBalance()
    {
        using var remote = Connect();

        Assert.Equal("too-much", (await _node.SendAsync("POST /v1/buckets/a-paid/x/debit {'permits':151}"))["code"]);
        var debited = await _node.SendAsync("POST /v1/buckets/a-paid/x/debit {'permits':120,'reason':'chargeback'}");
        Assert.Equal(("True", "0", "-20"), (debited["debited"], debited["remaining"], debited["balance"]));
        Assert.Equal(-50, (await remote.RunAsync("a-paid", "x", new DebitOp(30, "more")))!.Value.Value.Balance);
        Assert.Equal("10", (await _node.SendAsync("POST /v1/buckets/a-paid/x/credit {'permits':60}"))["balance"]);
        Assert.Equal(["debit x 100 -20 chargeback", "debit x -20 -50", "credit x -50 10"], await _node.AuditAsync());
    }

    [Fact]
    public async Task Id_WithAnotherAmount_IsAnErrorUntilAReset()
    {
        using var remote = Connect();
        await _node.SendAsync("POST /v1/buckets/a-paid/x/credit {'permits':5}", id: "order");

        Assert.Equal(422, (await _node.SendAsync("POST /v1/buckets/a-paid/x/credit {'permits':6}", id: "order")).Status);
        Assert.Equal(422, (await _node.SendAsync("POST /v1/buckets/a-paid/x/debit {'permits':5}", id: "order")).Status);
        Assert.Equal(CreditOutcome.OtherAmount, (await remote.RunAsync("a-paid", "x", new CreditOp(6, "order")))!.Value.Value.Outcome);
        await _node.SendAsync("DELETE /v1/buckets/a-paid/x");
        await _node.SendAsync("POST /v1/buckets/a-paid/x/credit {'permits':6}", id: "order");
        Assert.Equal(["credit x 100 105", "reset x 105 100", "credit x 100 106"], await _node.AuditAsync());
    }

    [Fact]
    public async Task Credit_BeyondTheBoundOfIds_SaysWhy()
    {
        using var remote = Connect();
        for (var id = 0; id < Limits.MaxCreditIds; id++)
        {
            await _node.Throttle.RunAsync("a-plans", "x", new CreditOp(1, $"{id}"));
        }

        var refused = await _node.SendAsync("POST /v1/buckets/a-plans/x/credit {'permits':5}");

        Assert.Equal((409, "too-many-ids"), (refused.Status, refused["code"]));
        Assert.True((await remote.RunAsync("a-plans", "x", new DebitOp(1, "more")))!.Value.Value is { Outcome: CreditOutcome.TooMuch, HasTooManyIds: true });
    }

    [Fact]
    public async Task Credit_ThatNamesItsPlan_ReachesANewCustomer()
    {
        using var remote = Connect();

        Assert.Equal("plan", (await _node.SendAsync("POST /v1/buckets/a-plans/x/credit {'permits':5000,'plan':'glod'}"))["field"]);
        await Assert.ThrowsAsync<ArgumentException>(async () => await remote.RunAsync("a-plans", "x", new CreditOp(1, "1") { Plan = "glod" }));
        await _node.SendAsync("POST /v1/buckets/a-plans/x/credit {'permits':5000,'plan':'gold'}");
        await remote.RunAsync("a-plans", "x", new CreditOp(500, "2") { Plan = "gold" });

        Assert.Equal(5_499, (await remote.AcquireAsync([("team", "a"), ("customer", "x"), ("plan", "gold")])).Remaining);
    }

    [Fact]
    public async Task Decision_ReturnedAfterAChangeOfPlan_GoesBackToWhereItCameFrom()
    {
        using var remote = Connect();
        Attributes free = [("team", "a"), ("customer", "x")], gold = [.. free, ("plan", "gold")];
        await remote.RunAsync("a-plans", "x", new CreditOp(500, "1") { Plan = "gold" });
        var ofQuota = await remote.AcquireAsync(free, 3);
        var ofBalance = await remote.AcquireAsync(gold, 70);

        await remote.ReturnAsync(ofQuota);
        Assert.Equal(9, (await remote.AcquireAsync(free)).Remaining);
        await remote.ReturnAsync(ofBalance);

        Assert.Equal((8L, 499L), ((await remote.AcquireAsync(free)).Remaining, (await remote.AcquireAsync(gold)).Remaining));
    }

    [Fact]
    public async Task Refunds_ToABalance_AreAllRecorded()
    {
        string[] lines =
        [
            "POST /v1/return {'rule':'a-paid','key':'$key'}", "RESP THROTTLE.RETURN ATTR team a user $key", "gRPC Return {'granted':$granted}",
            "gRPC Report {'domain':'d','descriptors':[{'entries':[{'key':'team','value':'a'},{'key':'user','value':'$key'}],'isNegativeHits':true}]}",
        ];
        for (var i = 0; i < 40; i++)
        {
            await _node.SendAsync((await _node.PrepareAsync(lines[i % lines.Length])).Call);
        }

        Assert.Equal(40, (await _node.AuditAsync()).Length);
    }

    [Theory]
    [InlineData("AQ==")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAA==")]
    public async Task Grant_WithBytesThatAreNoLease_NeedsTheScopeRefund(string lease)
    {
        var (call, key) = await _node.PrepareAsync("gRPC Return {'granted':$granted}");

        var reply = await _node.SendAsync(call.Replace("\"permits\"", $"'lease':'{lease}','permits'", StringComparison.Ordinal), token: null);

        Assert.Equal((401, 95L), (reply.Status, await _node.RemainingAsync(key)));
    }

    [Fact]
    public async Task Hold_ComputedFromItsId_WorksOnlyForTheFirstDotNetClient()
    {
        using var remote = Connect();
        using var old = new GrpcCaller(_node.Server);
        using var stream = old.Invoker.AsyncDuplexStreamingCall(
            GrpcCaller.MethodOf<Wire.AcquireEachRequest, Wire.AcquireEachResponse>("throttle.v1.Throttle/AcquireEach", MethodType.DuplexStreaming), null, default);
        await stream.RequestStream.WriteAsync(new() { Number = 1, Requests = { new Wire.AcquireRequest { Rule = "a-paid", Key = "old", Id = "sale", WithGrants = true } } });
        Assert.True(await stream.ResponseStream.MoveNext(default));
        var taken = await remote.AcquireAsync(new ThrottleRequest([]) { Rule = "a-paid", Key = "new", Id = new("sale") });
        await _node.SendAsync("gRPC Acquire {'rule':'a-paid','key':'grpc','withGrants':true}", id: "sale");
        await _node.SendAsync("POST /v1/acquire {'rule':'a-paid','key':'http'}", id: "sale");

        foreach (var key in (string[])["old", "new", "grpc", "http"])
        {
            var hold = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"a-paid:{new Guid(SHA256.HashData("sale"u8).AsSpan(0, 16)):N}:{key}"));
            Assert.Equal((key, key == "old" ? 200 : 404), (key, (await _node.SendAsync($"DELETE /v1/holds/{hold}", token: null)).Status));
        }

        Assert.True(await remote.ReturnAsync(taken));
        Assert.Equal(100, await _node.RemainingAsync("new"));
    }

    [Fact]
    public async Task Hold_DeclaredOnAnyProtocol_CanBeSettledHoursLater()
    {
        using var remote = Connect();
        string[] holds =
        [
            (await _node.SendAsync("POST /v1/holds {'attributes':{'team':'a','user':'x'}}"))["hold"],
            (await _node.SendAsync("gRPC Hold {'rule':'a-paid','key':'x'}"))["hold"],
            (await _node.SendAsync("RESP THROTTLE.HOLD a-paid x")).Text.Split(',')[^1],
            (await remote.HoldAsync(new([("team", "a"), ("user", "x")]))).Decision.Hold!,
        ];
        _node.Server.VirtualClock!.Advance(TimeSpan.FromHours(3));

        await Assert.AllAsync(holds, async hold => Assert.Equal("a-paid,10", (await _node.SendAsync($"RESP THROTTLE.SETTLE {hold} 10")).Text));
        Assert.Equal(60, await _node.RemainingAsync("x"));
    }

    private RemoteThrottle Connect() => new(RemoteHarness.AddressOf(_node.Server), new() { Token = _node.SecretOf("all") });
}
