using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server.Grpc;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>A remote throttle when the server does not answer, stops, or refuses the caller.</summary>
public sealed class RemoteThrottleTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: per-user, key: [user], limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: strict, key: [card], on-error: deny, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: jobs, key: [job], limit: { algorithm: concurrency, limit: 1, lease: 10m } }
        """;

    [Theory]
    [InlineData(OnError.Allow)]
    [InlineData(OnError.Deny)]
    public async Task Server_ThatIsGone_LeavesTheDecisionToOnError(OnError onError)
    {
        var node = await StartAsync(FreePorts.Take());
        using var throttle = new RemoteThrottle(RemoteHarness.AddressOf(node.Node), new() { OnError = onError });
        ThrottleRequest strict = new([("card", "1")]) { Rule = "strict" };
        Assert.True((await throttle.AcquireAsync(strict)).IsAllowed);
        await node.DisposeAsync();

        var decision = await throttle.AcquireAsync([("user", "1")]);
        var each = await throttle.ReserveEachAsync([new([("user", "1")]) { Id = new("a") }, strict]);

        Assert.Equal((onError == OnError.Allow, FailureReason.OwnerUnreachable), (decision.IsAllowed, decision.Error?.Reason));
        Assert.Equal([onError == OnError.Allow, false], each.Select(one => one.IsAllowed));
        Assert.True(onError == OnError.Allow || decision.RetryAfter > TimeSpan.Zero);
        await Assert.ThrowsAsync<FailureException>(async () => await throttle.InspectAsync("per-user", "1"));
    }

    [Fact]
    public async Task Server_ThatComesBack_IsUsedAgain()
    {
        var first = await StartAsync(FreePorts.Take());
        var address = RemoteHarness.AddressOf(first.Node);
        using var throttle = new RemoteThrottle(address);
        Assert.Null((await throttle.AcquireAsync([("user", "1")])).Error);
        await first.DisposeAsync();
        Assert.NotNull((await throttle.AcquireAsync([("user", "1")])).Error);

        await using var second = await StartAsync(address.Port);

        await Eventually.IsTrueAsync(async () => (await throttle.AcquireAsync([("user", "1")])).Error is null, "the new server answers");
    }

    [Fact]
    public async Task Server_ThatStops_AnswersWhatItHasBeenAsked()
    {
        await using var node = await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            server.Options.DrainTimeout = TimeSpan.FromHours(1);
        });
        using var throttle = new RemoteThrottle(RemoteHarness.AddressOf(node.Node));
        var held = await throttle.AcquireAsync([("job", "1")]);
        var waiting = throttle.AcquireAsync([("job", "1")], maxWait: TimeSpan.FromMinutes(5)).AsTask();
        await throttle.ReserveEachAsync([]);

        var stopping = node.Node.StopAsync();
        await node.Node.Throttle.EndLeaseAsync(held.Lease!);

        Assert.Equal((true, null), await waiting is var next ? (next.IsAllowed, next.Error) : default);
        await stopping;
    }

    [Fact]
    public async Task Token_ThatIsWrong_IsAFailureWithAnIdForTheLog()
    {
        await using var node = await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            (server.Options.AdminToken, server.Options.AskNeedsToken) = ("secret", true);
        });
        var address = RemoteHarness.AddressOf(node.Node);
        using var wrong = new RemoteThrottle(address, new() { Token = "guessed" });
        using var right = new RemoteThrottle(address, new() { Token = "secret" });

        Assert.NotNull((await wrong.AcquireAsync([("user", "1")])).Error?.Id);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(async () => await wrong.InspectAsync("per-user", "1"));
        Assert.Null((await right.AcquireAsync([("user", "1")])).Error);
        Assert.Equal(19, (await right.InspectAsync("per-user", "1"))?.Limiter.Remaining);
    }

    [Fact]
    public async Task Requests_OfManyCallersAtOnce_AreAllAnswered()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);

        // Every request must reach the server. Permits that the client took ahead would be missing there.
        using var throttle = new RemoteThrottle(RemoteHarness.AddressOf(node.Node), new() { MaxPrefetch = 0 });

        var decisions = await Task.WhenAll(Enumerable.Range(0, 5_000).Select(i => throttle.AcquireAsync([("user", $"{i % 100}")]).AsTask()));

        Assert.Equal(2_000, decisions.Count(decision => decision.IsAllowed));
        Assert.All(decisions, decision => Assert.Null(decision.Error));
    }

    [Fact]
    public async Task Misuse_OfTheClient_IsNamed()
    {
        var services = new ServiceCollection();
        ApprovedMessages.Expect("no URL", Assert.Throws<ArgumentException>(() => services.AddThrottleRemote("localhost:8081")).Message);
        ApprovedMessages.Expect("short timeout", Assert.Throws<ArgumentOutOfRangeException>(
            () => services.AddThrottleRemote("http://127.0.0.1:8081", options => options.Timeout = TimeSpan.Zero)).Message);
        ApprovedMessages.Expect("negative prefetch", Assert.Throws<ArgumentOutOfRangeException>(
            () => services.AddThrottleRemote("http://127.0.0.1:8081", options => options.MaxPrefetch = -1)).Message);

        using var throttle = new RemoteThrottle(new("http://127.0.0.1:8081"));
        ApprovedMessages.Expect("large message", (await Assert.ThrowsAsync<ArgumentException>(
            async () => await throttle.AcquireAsync([("user", new string('x', 2_000_000))]))).Message);
        ApprovedMessages.Expect("other operation", (await Assert.ThrowsAsync<NotSupportedException>(
            async () => await throttle.RunAsync("per-user", "1", new ChargeOp(1)))).Message);
    }

    /// <summary>Starts a node on a fixed port. After a stop, the system could give a port of its own choice to the server of another test.</summary>
    private static Task<TestNode> StartAsync(int port) =>
        TestNode.StartAsync(Rules, server => server.Get<GrpcOptions>().EndPoint = new(IPAddress.Loopback, port));
}
