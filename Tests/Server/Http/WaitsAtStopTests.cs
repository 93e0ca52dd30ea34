using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Remote;
using Throttle.Server.Hosting;
using Throttle.Server.Redis;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Redis;
using Throttle.Tests.Server.Remote;

namespace Throttle.Tests.Server.Http;

public sealed class WaitsAtStopTests
{
    private const string Lease = "{ algorithm: concurrency, limit: 1, lease: 1h }";
    private const string Token = "{ algorithm: token-bucket, capacity: 1, refill: 1/m }";
    private const string Waits = """{"attributes":{},"wait":"30m"}""";

    [Theory]
    [InlineData(Lease, "/v1/acquire", Waits, 429)]
    [InlineData(Lease, "/v1/acquire", """{"attributes":{},"wait":"30m","id":"a"}""", 429)]
    [InlineData(Lease, "/v1/acquire", $"[{Waits}]", 200)]
    [InlineData(Lease, "/v1/holds", Waits, 429)]
    [InlineData(Token, "/v1/holds", Waits, 429)]
    public async Task Stop_WhileAnHttpCallerWaits_RefusesIt(string limit, string path, string body, int status)
    {
        await using var node = await StartSpentAsync(limit);
        var waiting = node.AskAsync(body, path);

        await StopAsync(node);

        var answer = await waiting;
        Assert.Equal(status, answer.Status);
        Assert.Contains("\"allowed\":false", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Lease)]
    [InlineData(Token)]
    public async Task Stop_WhileAGrpcCallerWaits_DoesNotLetItFailOpen(string limit)
    {
        await using var node = await StartSpentAsync(limit);
        using var throttle = new RemoteThrottle(RemoteHarness.AddressOf(node.Node));
        var waiting = throttle.AcquireAsync([("job", "1")], maxWait: TimeSpan.FromMinutes(30)).AsTask();

        await StopAsync(node);

        var decision = await waiting;
        Assert.Equal((false, null), (decision.IsAllowed, decision.Error));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_WhileAGrpcCallerWaits_LetsItGoOnAtAnotherServer(bool isCutBeforeConnectionsClose)
    {
        await using var one = await StartSpentAsync(Token);
        await using var other = await StartSpentAsync(Token);
        using var throttle = RemoteThrottle.Create($"{RemoteHarness.AddressOf(one.Node)},{RemoteHarness.AddressOf(other.Node)}");
        var waiting = throttle.AcquireAsync([("job", "1")], maxWait: TimeSpan.FromMinutes(30)).AsTask();
        await Eventually.IsTrueAsync(() => HasWaiter(one) || HasWaiter(other), "the request waits at a server");
        var staying = HasWaiter(one) ? other : one;
        var leaving = staying == one ? other : one;

        if (isCutBeforeConnectionsClose)
        {
            leaving.Node.Services.GetRequiredService<WaitingRequests>().CutShort();
        }
        else
        {
            await StopAsync(leaving);
        }

        await Eventually.IsTrueAsync(() => HasWaiter(staying), "the request waits at the other server");
        staying.Node.VirtualClock!.Advance(TimeSpan.FromMinutes(1));

        var decision = await waiting;
        Assert.Equal((true, null), (decision.IsAllowed, decision.Error));
    }

    [Theory]
    [InlineData(Lease)]
    [InlineData(Token)]
    public async Task Stop_WhileARedisCallerWaits_RefusesItAndCloses(string limit)
    {
        await using var node = await StartSpentAsync(limit);
        using var client = new RedisClient(RedisNode.EndPointOf(node.Node));
        client.Send(RedisClient.Command("THROTTLE.ACQUIRE", "ATTR", "job", "1", "WAIT", "1800000"));

        await StopAsync(node);

        Assert.Contains("allowed,0", client.Read(), StringComparison.Ordinal);
        Assert.True(client.IsEnded());
    }

    private static bool HasWaiter(TestNode node) => node.Node.Throttle is LocalThrottle { WaiterCount: 1 };

    private static async Task<TestNode> StartSpentAsync(string limit)
    {
        var node = await TestNode.StartAsync($"version: 1\nrules:\n  - id: jobs\n    limit: {limit}", server =>
        {
            GrpcCaller.Listen(server);
            server.Get<RedisOptions>().EndPoint = new(IPAddress.Loopback, 0);
            server.Options.DrainTimeout = TimeSpan.FromHours(1);
        });
        await node.AskAsync("""{"attributes":{}}""");
        return node;
    }

    /// <summary>Stops the server once a caller waits, within a tenth of its time.</summary>
    private static async Task StopAsync(TestNode node)
    {
        await Eventually.IsTrueAsync(IsWaitingAsync, "the request waits in the engine");
        var clock = new SkippingClock();
        node.Node.Services.GetRequiredService<ServerOptions>().DrainClock = clock;
        var stopping = node.Node.StopAsync();
        await NodeTests.RefusedAsync(node.Address);
        clock.Skip(TimeSpan.FromMinutes(6));
        await stopping.WaitAsync(Patience.OfTest);

        // A request with an id reserves its permit, and waits outside the bucket.
        async Task<bool> IsWaitingAsync()
        {
            var next = await node.Node.Throttle.PeekAsync(new([("job", "1")]));
            return HasWaiter(node) || next.RetryAfter == TimeSpan.FromMinutes(2);
        }
    }
}
