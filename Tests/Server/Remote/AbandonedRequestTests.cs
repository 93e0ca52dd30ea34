using Grpc.Core;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server;
using Throttle.Tests.Server.Grpc;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Tests.Server.Remote;

/// <summary>The server grants permits, but its answer does not reach the client in time.</summary>
public sealed class AbandonedRequestTests : IAsyncLifetime
{
    private static readonly ThrottleRequest Order = new([("user", "1")], 30);

    private readonly SkippingClock _timeouts = new();
    private LocalThrottle _local = null!;
    private ThrottleServer _server = null!;
    private FaultyLink _link = null!;
    private RemoteThrottle _remote = null!;

    public async Task InitializeAsync()
    {
        var rules = new LocalRules(
        [
            LimitBy.Credits("wallet", 100, 100, "user"),
            LimitBy.TokenBucket("quota", 100, "1/d", "team"),
            LimitBy.Concurrency("jobs", 100, "10m", "job"),
        ]);
        _local = new(rules);
        _server = await RemoteHarness.StartServerAsync(rules, _local);
        _link = new(RemoteHarness.AddressOf(_server));
        _remote = RemoteThrottle.Create(_link.Address, RemoteHarness.OptionsOn(_timeouts));
        Assert.Null(await _remote.CheckHealthAsync());
    }

    public async Task DisposeAsync()
    {
        _remote.Dispose();
        await _link.DisposeAsync();
        await _server.StopAsync();
        await _server.DisposeAsync();
        await _local.DisposeAsync();
    }

    [Theory]
    [InlineData("wallet", "user", null)]
    [InlineData("wallet", "user", "order-7")]
    [InlineData("quota", "team", null)]
    [InlineData("jobs", "job", null)]
    public async Task Acquire_WhoseAnswerIsLate_CostsNothing(string rule, string attribute, string? id)
    {
        await _remote.AcquireAsync([(attribute, "1")]);
        _link.FreezeAnswers();
        var asking = _remote.AcquireAsync(new([(attribute, "1")], 30) { Id = id is null ? null : new(id) }).AsTask();
        await LeavesAsync(rule, 69);

        var decision = await _timeouts.SkipUntilAsync(asking);

        Assert.NotNull(decision.Error);
        await LeavesAsync(rule, 99);
    }

    [Fact]
    public async Task Acquire_CancelledWhileItsAnswerIsLate_CostsNothing()
    {
        using var cancelling = new CancellationTokenSource();
        _link.FreezeAnswers();
        var asking = _remote.AcquireAsync(Order, cancelling.Token).AsTask();
        await LeavesAsync("wallet", 70);

        await cancelling.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _timeouts.SkipUntilAsync(asking));
        await LeavesAsync("wallet", 100);
    }

    [Fact]
    public async Task Batch_WhoseAnswerIsLate_CostsNothing()
    {
        _link.FreezeAnswers();
        var asking = _remote.ReserveEachAsync([Order, Order, Order, Order]).AsTask();
        await LeavesAsync("wallet", 10);

        await _timeouts.SkipUntilAsync(asking);

        await LeavesAsync("wallet", 100);
    }

    [Fact]
    public async Task Repeat_WhoseAnswerIsLate_LeavesTheFirstChargeAlone()
    {
        var order = Order with { Id = new("order-7") };
        await _remote.AcquireAsync(order);
        _link.FreezeAnswers();
        var asking = _remote.ReserveEachAsync([Order, order]).AsTask();
        await LeavesAsync("wallet", 40);

        await _timeouts.SkipUntilAsync(asking);

        await LeavesAsync("wallet", 70);
        Assert.True((await _local.AcquireAsync(order)).IsRepeated);
    }

    [Fact]
    public async Task Waiter_WhoseServerIsGivenUp_CostsNothing()
    {
        _link.FreezeAnswers();
        var asking = _remote.AcquireAsync(Order with { MaxWait = TimeSpan.FromHours(1) }).AsTask();
        await LeavesAsync("wallet", 70);
        var other = _remote.CheckHealthAsync().AsTask();

        await _timeouts.SkipUntilAsync(Task.WhenAll(asking, other));

        await LeavesAsync("wallet", 100);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_ThatEndsInAnOutage_IsEndedAfterIt(bool byDecision)
    {
        var held = await _remote.AcquireAsync([("job", "1")]);
        _link.Freeze();
        var noticing = Eventually.IsTrueAsync(
            async () => _remote.CheckHealthAsync() is var asking && (asking.IsCompleted, await asking) is (true, not null),
            "calls fail at once");
        await _timeouts.SkipUntilAsync(noticing);

        Assert.False(byDecision ? await _remote.ReturnAsync(held) : await _remote.EndLeaseAsync(held.Lease!));
        _link.Thaw();

        await _timeouts.SkipUntilAsync(LeavesAsync("jobs", 100));
    }

    [Fact]
    public async Task Stream_TakesBackOnlyAnOpenRequestAndOnlyOnce()
    {
        using var caller = new GrpcCaller(_server);
        var method = GrpcCaller.MethodOf<Wire.AcquireEachRequest, Wire.AcquireEachResponse>(
            "throttle.v1.Throttle/AcquireEach", MethodType.DuplexStreaming);
        using var call = caller.Invoker.AsyncDuplexStreamingCall(method, null, default);

        await call.RequestStream.WriteAsync(Ask(number: 1, cost: 1, oldestOpen: 0));
        await call.RequestStream.WriteAsync(Ask(number: 2, cost: 2, oldestOpen: 2));
        await call.RequestStream.WriteAsync(Ask(number: 3, cost: 4, oldestOpen: 3));
        await call.RequestStream.WriteAsync(Ask(number: 4, cost: 8, oldestOpen: 3));
        foreach (var number in new ulong[] { 1, 2, 3, 3, 9 })
        {
            await call.RequestStream.WriteAsync(new() { Number = number, Cancel = true, Abandon = true });
        }

        await call.RequestStream.CompleteAsync();
        Assert.Equal(4, await call.ResponseStream.ReadAllAsync().CountAsync());
        Assert.Equal(100 - 1 - 2 - 8, await ReadAsync("wallet"));

        static Wire.AcquireEachRequest Ask(ulong number, long cost, ulong oldestOpen) => new()
        {
            Number = number,
            OldestOpen = oldestOpen,
            Requests = { new Wire.AcquireRequest { Attributes = { ["user"] = "1" }, Cost = cost } },
        };
    }

    private async Task<long?> ReadAsync(string rule) => (await _local.InspectAsync(rule, "1"))?.Limiter.Remaining;

    private Task LeavesAsync(string rule, long permits) =>
        Eventually.IsTrueAsync(async () => await ReadAsync(rule) == permits, $"{rule} has {permits} left");
}
