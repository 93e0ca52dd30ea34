using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Time;
using Throttle.Remote;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>Workers that share an API through a server, and may only ask it.</summary>
public sealed class RemoteFleetTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: rate, key: [host], limit: { algorithm: token-bucket, capacity: 1, refill: 1/s } }
          - { id: paid, key: [host], limit: { algorithm: credits, max: 100, initial: 100 } }
        """;

    private static readonly ThrottleRequest Call = new([("host", "api.test")]);

    [Fact]
    public async Task Permit_ThatIsNotUsed_ComesBackWithoutTheScopeRefund()
    {
        await using var node = await StartAsync();
        using var worker = Connect(node);

        await (await worker.PermitAsync(Call)).DisposeAsync();

        Assert.Equal(100, await BalanceAsync(worker));
    }

    [Fact]
    public async Task Refusal_OfOneWorker_KeepsAWaitingOneBackAndCostsOnlyTheCalls()
    {
        await using var node = await StartAsync();
        using RemoteThrottle first = Connect(node), second = Connect(node);
        HeldApi refusing = new(), accepting = new();
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        using HttpClient one = ClientOf(first, refusing, clock), two = ClientOf(second, accepting, clock);
        var refused = one.GetAsync("https://api.test/1");
        await refusing.Called.Task;
        var waiting = two.GetAsync("https://api.test/2");
        await Eventually.IsTrueAsync(() => clock.TimerCount == 1, "the second worker waits for its turn");

        refusing.Answer.SetResult(new(HttpStatusCode.TooManyRequests) { Headers = { RetryAfter = new(TimeSpan.FromSeconds(5)) } });
        await refused;
        await node.AdvanceAsync("1s", "secret");
        clock.Advance(TimeSpan.FromSeconds(1));
        await Eventually.IsTrueAsync(() => clock.TimerCount == 1, "it waits in its own process for the end of the pause");

        Assert.Equal((false, 99), (accepting.Called.Task.IsCompleted, await BalanceAsync(first)));
        accepting.Answer.SetResult(new(HttpStatusCode.OK));
        await node.AdvanceAsync("4s", "secret");
        clock.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal((HttpStatusCode.OK, 98), ((await waiting).StatusCode, await BalanceAsync(first)));
    }

    private static Task<TestNode> StartAsync() => TestNode.StartAsync(Rules, server =>
    {
        GrpcCaller.Listen(server);
        server.Options.AdminToken = "secret";
    });

    private static RemoteThrottle Connect(TestNode node) => new(RemoteHarness.AddressOf(node.Node));

    private static HttpClient ClientOf(IThrottle throttle, HeldApi api, TimeProvider clock) =>
        new(new ThrottleHandler(throttle, new() { TimeProvider = clock }) { InnerHandler = api });

    private static async Task<long> BalanceAsync(IThrottle throttle) => (await throttle.PeekAsync(Call with { Rule = "paid", Cost = 0 })).Remaining;

    private sealed class HeldApi : HttpMessageHandler
    {
        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<HttpResponseMessage> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Called.SetResult();
            return Answer.Task;
        }
    }
}
