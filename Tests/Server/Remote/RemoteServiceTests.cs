using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Throttle.Remote.Protocol;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>Throttle's own gRPC service, as any client sees it.</summary>
public sealed class RemoteServiceTests
{
    private const string Service = "throttle.v1.Throttle/";

    private const string Rules = """
        version: 1
        rules:
          - id: per-user
            match: { path: [/api/**, /secret/**] }
            key: [user]
            limit:
              by: plan
              default: { algorithm: token-bucket, capacity: 2, refill: 10/s }
              acme: { algorithm: token-bucket, capacity: 9, refill: 10/s }
          - { id: jobs, key: [job], limit: { algorithm: concurrency, limit: 1, lease: 10s } }
          - { id: hot, key: [app], limit: { algorithm: token-bucket, capacity: 100, refill: 100/s } }
        """;

    [Fact]
    public async Task Acquire_UpToTheLimit_ThenSaysWhenToAskAgain()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        Assert.Equal(1, (await AcquireAsync(caller)).Rule.Remaining);
        Assert.Equal(0, (await AcquireAsync(caller)).Rule.Remaining);
        var refused = await AcquireAsync(caller);

        Assert.False(refused.Allowed);
        Assert.Equal(
            """{ "rule": "per-user", "key": "1", "limit": "2", "retryAfter": "0.100s", "resetAfter": "0.200s", "retryHint": "0.100s" }""", $"{refused.Rule}");
        Assert.Equal(new Timestamp { Seconds = TestNode.Start.ToUnixTimeSeconds() }, refused.At);
    }

    [Fact]
    public async Task Hold_IsSettledByItsText()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var held = await caller.AskAsync<AcquireRequest, Decision>($"{Service}Hold", Request(2));

        var settled = await caller.AskAsync<SettleRequest, SettleResponse>($"{Service}Settle", new() { Hold = held.Hold, Cost = 1 });

        Assert.Equal((true, 1L, 1L), Assert.Single(settled.Rules) is var rule ? (rule.Known, rule.Charged, rule.Rule.Remaining) : default);
    }

    [Fact]
    public async Task Return_OfAnUnusedCall_NeedsItsCalls()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var request = Request(2);
        request.WithGrants = true;
        var held = await caller.AskAsync<AcquireRequest, Decision>($"{Service}Hold", request);
        var unused = new ReturnRequest { Unused = new() { Hold = held.Hold } };

        var status = await caller.FailAsync<ReturnRequest, ReturnResponse>($"{Service}Return", unused);
        unused.Unused.Calls.Add(held.Calls);
        var answer = await caller.AskAsync<ReturnRequest, ReturnResponse>($"{Service}Return", unused);

        Assert.Equal((StatusCode.InvalidArgument, true), (status.StatusCode, answer.Returned));
        Assert.Contains("unused.calls", status.Detail, StringComparison.Ordinal);
        Assert.Equal(1, (await AcquireAsync(caller)).Rule.Remaining);
    }

    [Fact]
    public async Task Return_WithoutALease_NeedsTheScopeRefund()
    {
        await using var node = await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            server.Options.AdminToken = "secret";
        });
        using var caller = new GrpcCaller(node.Node);
        var lease = (await caller.AskAsync<AcquireRequest, Decision>($"{Service}Acquire", new() { Attributes = { ["job"] = "1" } })).Lease;
        var taken = new ReturnRequest { Request = Request(1) };

        Assert.True((await caller.AskAsync<ReturnRequest, ReturnResponse>($"{Service}Return", new() { Lease = lease })).Returned);
        Assert.Equal(StatusCode.Unauthenticated, (await caller.FailAsync<ReturnRequest, ReturnResponse>($"{Service}Return", taken)).StatusCode);
        Assert.True((await caller.AskAsync<ReturnRequest, ReturnResponse>($"{Service}Return", taken, token: "secret")).Returned);
        foreach (var change in new[] { "ResetBucket", "GetBucket" })
        {
            Assert.Equal(StatusCode.Unauthenticated, (await caller.FailAsync<BucketRequest, Empty>(Service + change, new() { Rule = "per-user", Key = "1" })).StatusCode);
        }
    }

    /// <summary>A caller learns the limit that applies to it, and nothing of other callers.</summary>
    [Fact]
    public async Task Grant_OfARule_HidesItsConditionsAndOtherPlans()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var request = Request(1);
        request.WithGrants = true;

        var terms = (await caller.AskAsync<AcquireRequest, Decision>($"{Service}Acquire", request)).Rule.Grant.Terms;

        Assert.Contains("token-bucket", terms, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", terms, StringComparison.Ordinal);
        Assert.DoesNotContain("acme", terms, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_RequestsThatWait_HoldUpNoOther()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        using var call = caller.Invoker.AsyncDuplexStreamingCall(
            GrpcCaller.MethodOf<AcquireEachRequest, AcquireEachResponse>($"{Service}AcquireEach", MethodType.DuplexStreaming), null, default);
        var job = new AcquireRequest { Attributes = { ["job"] = "1" }, Wait = new() { Seconds = 60 } };

        await call.RequestStream.WriteAsync(new() { Number = 1, Requests = { job } });
        await call.RequestStream.WriteAsync(new() { Number = 2, Requests = { job } });
        await call.RequestStream.WriteAsync(new() { Number = 2, Requests = { job } });
        await call.RequestStream.WriteAsync(new() { Number = 3, Requests = { Request(-1) } });
        await call.RequestStream.WriteAsync(new() { Number = 2, Cancel = true });
        await call.RequestStream.CompleteAsync();

        var answers = new List<string>();
        while (await call.ResponseStream.MoveNext(default))
        {
            var answer = call.ResponseStream.Current;
            answers.Add($"{answer.Number} {string.Join(", ", answer.Errors.Select(error => (StatusCode)error.Code))}{string.Join(", ", answer.Decisions.Select(decision => decision.Allowed))}");
        }

        Assert.Equal(["1 True", "2 InvalidArgument", "3 InvalidArgument", "2 Cancelled"], answers);
    }

    [Theory]
    [InlineData("a wait that is too long", """{ "wait": "3601s" }""")]
    [InlineData("a name without characters", """{ "attributes": { "": "1" } }""")]
    [InlineData("an unknown rule", """{ "rule": "none" }""")]
    [InlineData("a negative cost", """{ "cost": -1 }""")]
    [InlineData("an empty id", """{ "id": "", "attributes": { "job": "1" } }""")]
    [InlineData("a spelling that is not there", """{ "ignoredSpelling": 8 }""")]
    public async Task Acquire_InvalidRequest_NamesTheFieldAndTheRange(string what, string request)
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        var status = await caller.FailAsync<AcquireRequest, Decision>($"{Service}Acquire", AcquireRequest.Parser.ParseJson(request));

        Assert.Equal(StatusCode.InvalidArgument, status.StatusCode);
        ApprovedMessages.Expect(what, status.Detail);
    }

    [Fact]
    public async Task Prefetch_OfARuleThatAllowsIt_TakesPermitsOnce()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var hot = new AcquireRequest { Attributes = { ["app"] = "1" } };

        var first = await PrefetchAsync(caller, new() { Request = hot, Client = 7, Wanted = 10 });
        var second = await PrefetchAsync(caller, new() { Request = hot, Client = 7, Held = 4, Returned = 6, Wanted = 10 });

        Assert.Equal((10, 90, 0), (first.Rule.Grant.Permits, first.Rule.Remaining, first.Kept));
        Assert.Equal((6, 90, 4), (second.Rule.Grant.Permits, second.Rule.Remaining, second.Kept));
        Assert.Equal(200_000_000, second.Life.Nanos);
        Assert.Null((await PrefetchAsync(caller, new() { Request = Request(1), Wanted = 1 })).Rule);
        Assert.Null((await PrefetchAsync(caller, new() { Request = new() { Attributes = { ["job"] = "1" } }, Wanted = 1 })).Rule);
    }

    [Theory]
    [InlineData("a prefetch without a request", """{ "wanted": 1 }""")]
    [InlineData("a prefetch of fewer than no permits", """{ "request": {}, "wanted": -1 }""")]
    public async Task Prefetch_InvalidRequest_NamesTheFieldAndTheRange(string what, string request)
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        var status = await caller.FailAsync<PrefetchRequest, PrefetchResponse>($"{Service}Prefetch", PrefetchRequest.Parser.ParseJson(request));

        Assert.Equal(StatusCode.InvalidArgument, status.StatusCode);
        ApprovedMessages.Expect(what, status.Detail);
    }

    private static Task<PrefetchResponse> PrefetchAsync(GrpcCaller caller, PrefetchRequest request) =>
        caller.AskAsync<PrefetchRequest, PrefetchResponse>($"{Service}Prefetch", request);

    private static AcquireRequest Request(long cost) => new() { Attributes = { ["path"] = "/api/x", ["user"] = "1" }, Cost = cost };

    private static Task<Decision> AcquireAsync(GrpcCaller caller) => caller.AskAsync<AcquireRequest, Decision>($"{Service}Acquire", Request(1));
}
