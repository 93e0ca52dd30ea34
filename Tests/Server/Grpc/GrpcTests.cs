using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Server;
using Throttle.Server.Envoy;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Grpc;
using Throttle.Server.Grpc.Protocol;
using Throttle.Server.Hosting;
using Throttle.Server.Redis;
using Throttle.Tests.Server.Envoy;
using Throttle.Tests.Server.Http;
using ServingStatus = Throttle.Server.Grpc.Protocol.HealthCheckResponse.Types.ServingStatus;

namespace Throttle.Tests.Server.Grpc;

/// <summary>What every gRPC service has in common: the port, health, deadlines, errors and sizes.</summary>
public sealed class GrpcTests
{
    private const string Method = "envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit";
    private const string Health = "grpc.health.v1.Health/";

    private static RateLimitRequest Request => RateLimitRequest.Parser.ParseJson(EnvoyTestNode.BodyOf("test-domain: key2=a"));

    [Fact]
    public async Task Health_OfARunningNode_IsServing()
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        Assert.Equal(ServingStatus.Serving, await caller.HealthAsync());
        var listed = await caller.AskAsync<HealthListRequest, HealthListResponse>($"{Health}List", new());
        Assert.Equal(("", ServingStatus.Serving), (Assert.Single(listed.Statuses).Key, listed.Statuses[""].Status));
    }

    [Fact]
    public async Task Health_OfOneService_IsUnknown()
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var other = new HealthCheckRequest { Service = "other" };

        Assert.Equal(StatusCode.NotFound, (await caller.FailAsync<HealthCheckRequest, HealthCheckResponse>($"{Health}Check", other)).StatusCode);
        using var watch = Watch(caller, other);
        Assert.True(await watch.ResponseStream.MoveNext(default));
        Assert.Equal(ServingStatus.ServiceUnknown, watch.ResponseStream.Current.Status);
    }

    [Fact]
    public async Task Health_OfAStoppingNode_IsNotServingWhileCallsAreStillAnswered()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Basic"), node: server =>
        {
            GrpcCaller.Listen(server);
            server.Options.DrainDelay = TimeSpan.FromMinutes(1);
        });
        using var caller = new GrpcCaller(node.Node.Node);
        using var watch = Watch(caller, new());
        Assert.True(await watch.ResponseStream.MoveNext(default));
        Assert.Equal(ServingStatus.Serving, watch.ResponseStream.Current.Status);

        using var enough = new CancellationTokenSource();
        var stopping = node.Node.Node.StopAsync(enough.Token);
        while (watch.ResponseStream.Current.Status == ServingStatus.Serving)
        {
            Assert.True(await watch.ResponseStream.MoveNext(default), "The watch ended without telling that the node stops.");
        }

        Assert.Equal(ServingStatus.NotServing, watch.ResponseStream.Current.Status);
        Assert.False(await watch.ResponseStream.MoveNext(default));
        Assert.Equal(ServingStatus.NotServing, await caller.HealthAsync());
        Assert.Equal(RateLimitResponse.Types.Code.Ok, (await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, Request)).OverallCode);
        await enough.CancelAsync();
        await stopping;
    }

    [Fact]
    public async Task Deadline_OfACall_EndsTheQuestion()
    {
        var limits = new SilentLimits();
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(folder.PathOf("a.yaml"), EnvoyConfigs.Basic);
        await using var throttle = new LocalThrottle();
        var server = new ServerBuilder(new TestEngine(
            throttle.Rules, builder => builder.Services.AddSingleton<IThrottle>(throttle).AddSingleton<IInlineLimits>(limits)));
        server.Options.Urls = ["http://127.0.0.1:0"];
        server.Get<RedisOptions>().Port = "0";
        server.Get<EnvoyOptions>().Config = folder.Root;
        GrpcCaller.Listen(server);
        await using var started = await server.StartAsync();

        // A short deadline can pass before the question reaches the limits.
        for (var deadline = TimeSpan.FromMilliseconds(200); !limits.IsAsked; deadline *= 2)
        {
            using var caller = new GrpcCaller(started, deadline);
            var status = await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, Request).WaitAsync(Patience.OfTest);
            Assert.Equal(StatusCode.DeadlineExceeded, status.StatusCode);
        }

        await limits.Cancelled.WaitAsync(Patience.OfTest);
        await started.StopAsync();
    }

    [Fact]
    public async Task Call_BeyondMaxRequests_IsResourceExhausted_AndHealthIsAnswered()
    {
        await using var node = await TestNode.StartAsync(
            """
            version: 1
            rules:
              - { id: jobs, key: [user], limit: { algorithm: concurrency, limit: 1, lease: 2s } }
            """,
            server =>
            {
                GrpcCaller.Listen(server);
                server.Options.MaxRequests = 1;
            });
        using var caller = new GrpcCaller(node.Node);
        await node.AskAsync("""{"attributes":{"user":"1"}}""");
        var waiting = node.AskAsync("""{"attributes":{"user":"1"},"wait":60}""");
        await Eventually.IsTrueAsync(() => ((LocalThrottle)node.Node.Throttle).WaiterCount == 1, "the request waits on the server");

        var refused = await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, Request);

        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        ApprovedMessages.Expect("too many calls", refused.Detail);
        Assert.Equal(ServingStatus.Serving, await caller.HealthAsync());
        node.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(2));
        await waiting;
    }

    [Fact]
    public async Task Connection_BeyondMaxConnections_IsRefusedInHttp2()
    {
        await using var node = await TestNode.StartAsync(configure: server =>
        {
            GrpcCaller.Listen(server);
            server.Options.MaxConnections = 1;
        });
        using var first = new GrpcCaller(node.Node);
        await first.HealthAsync();
        using var second = new TcpClient();
        await second.ConnectAsync(IPAddress.Loopback, first.Port);
        await second.GetStream().WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        var answer = new byte[46];

        await second.GetStream().ReadExactlyAsync(answer);

        Assert.Equal([0, 0, 28, 7], answer[9..13]);
        Assert.Equal("too many connections"u8, answer.AsSpan(26));
    }

    [Theory]
    [InlineData("no.such.Service/Ask")]
    [InlineData("envoy.service.ratelimit.v3.RateLimitService/Ask")]
    public async Task Call_OfSomethingThatIsMissing_IsUnimplemented(string method)
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        var status = await caller.FailAsync<RateLimitRequest, RateLimitResponse>(method, Request);

        Assert.Equal(StatusCode.Unimplemented, status.StatusCode);
        ApprovedMessages.Expect(method, status.Detail);
    }

    [Fact]
    public async Task Call_NeedsTheTokenOfTheHttpApi()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Basic"), node: server =>
        {
            GrpcCaller.Listen(server);
            (server.Options.AdminToken, server.Options.AskNeedsToken) = ("s3cret", true);
        });
        using var caller = new GrpcCaller(node.Node.Node);

        Assert.Equal(StatusCode.Unauthenticated, (await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, Request)).StatusCode);
        Assert.Equal(StatusCode.Unauthenticated, (await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, Request, "wrong")).StatusCode);
        Assert.Equal(19u, (await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, Request, "s3cret")).Statuses[0].LimitRemaining);
    }

    [Fact]
    public async Task Call_ThatGivesHitsBack_NeedsAToken()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Basic"), node: server =>
        {
            GrpcCaller.Listen(server);
            server.Options.AdminToken = "s3cret";
        });
        using var caller = new GrpcCaller(node.Node.Node);
        await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, Request);
        var back = Request;
        back.Descriptors[0].IsNegativeHits = true;

        var refused = await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, back);
        var given = await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, back, "s3cret");

        Assert.Equal(StatusCode.Unauthenticated, refused.StatusCode);
        Assert.Equal(20u, given.Statuses[0].LimitRemaining);
    }

    [Fact]
    public async Task Domain_OfThrottle_IsAnsweredByRules()
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        Task<RateLimitResponse> AskAsync(string body) => caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, RateLimitRequest.Parser.ParseJson(body));

        var taken = await AskAsync(EnvoyTestNode.BodyOf("throttle: user=1,path=/api/x; user=2,path=/api/x; user=1,path=/other", 15));
        var refused = await AskAsync(EnvoyTestNode.BodyOf("throttle: user=1,path=/api/x", 15));
        var (status, json) = await node.AskAsync(EnvoyTestNode.BodyOf("throttle: user=1,path=/api/x+0"), "/json");

        Assert.Equal([5u, 5u, 0u], taken.Statuses.Select(one => one.LimitRemaining));
        Assert.Equal(("per-client", 20u, null), (taken.Statuses[0].CurrentLimit.Name, taken.Statuses[0].CurrentLimit.RequestsPerUnit, taken.Statuses[2].CurrentLimit));
        Assert.Equal((RateLimitResponse.Types.Code.OverLimit, 1L), (refused.OverallCode, refused.Statuses[0].DurationUntilReset.Seconds));
        Assert.Equal((200, """{"overallCode":"OK","statuses":[{"code":"OK","currentLimit":{"name":"per-client","requestsPerUnit":20},"limitRemaining":5,"durationUntilReset":"2s"}]}"""), (status, json));
    }

    [Fact]
    public async Task Message_ThatIsTooLarge_IsResourceExhausted()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Basic"), node: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node.Node);

        var status = await caller.FailAsync<RateLimitRequest, RateLimitResponse>(Method, new() { Domain = new('x', EnvoyGrpc.MaxMessageBytes) });

        Assert.Equal(StatusCode.ResourceExhausted, status.StatusCode);
    }

    [Fact]
    public async Task Message_ThatCannotBeRead_IsInvalid()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Basic"), node: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node.Node);
        var method = new Method<byte[], RateLimitResponse>(
            MethodType.Unary, "envoy.service.ratelimit.v3.RateLimitService", "ShouldRateLimit", Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes),
            Marshallers.Create<RateLimitResponse>(message => message.ToByteArray(), RateLimitResponse.Parser.ParseFrom));

        var status = await Assert.ThrowsAsync<RpcException>(async () => await caller.Invoker.AsyncUnaryCall(method, null, default, [0xff, 0xff]));

        Assert.Equal(StatusCode.InvalidArgument, status.StatusCode);
        ApprovedMessages.Expect("no message", status.Status.Detail);
        Assert.Equal(RateLimitResponse.Types.Code.Ok, (await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, Request)).OverallCode);
    }

    [Fact]
    public async Task Port_ThatWasChosenAndIsInUse_StopsTheStart()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var server = TestNode.NewServer();
        server.Get<GrpcOptions>().Port = $"{taken.LocalEndpoint}";

        var fault = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());

        ApprovedMessages.Expect("port in use", fault.Message.Replace($"{taken.LocalEndpoint}", "ADDRESS", StringComparison.Ordinal));
    }

    [Fact]
    public void Port_ThatIsInUseByDefault_IsLeftOut()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var (used, free) = ((IPEndPoint)taken.LocalEndpoint, new IPEndPoint(IPAddress.Loopback, FreePorts.Take()));
        var url = new Listener($"http://{free}");

        Assert.Empty(Listener.WithoutTaken([Optional(used)]));
        Assert.Single(Listener.WithoutTaken([Optional(free)]));
        Assert.Equal([url], Listener.WithoutTaken([url, Optional(free)]));

        static Listener Optional(IPEndPoint at) => new("gRPC", at, "--grpc-port", _ => { }) { IsOptional = true };
    }

    private static AsyncServerStreamingCall<HealthCheckResponse> Watch(GrpcCaller caller, HealthCheckRequest request) => caller.Invoker.AsyncServerStreamingCall(
        GrpcCaller.MethodOf<HealthCheckRequest, HealthCheckResponse>($"{Health}Watch", MethodType.ServerStreaming), null, default, request);

    /// <summary>Limits that never answer, and tell when a call is cancelled.</summary>
    private sealed class SilentLimits : IInlineLimits
    {
        private readonly TaskCompletionSource _cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Cancelled => _cancelled.Task;

        public bool IsAsked { get; private set; }

        public bool TryAsk(in InlineCall call, out LimiterDecision decision)
        {
            decision = default;
            return false;
        }

        public async ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default)
        {
            IsAsked = true;

            // A late question of an earlier call must not end this one.
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var registered = cancellationToken.Register(ended.SetResult);
            await ended.Task;
            _cancelled.TrySetResult();
            throw new OperationCanceledException(cancellationToken);
        }

        public ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
