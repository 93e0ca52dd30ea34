using Grpc.Core;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Tests.Server.Grpc;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Tests.Server.Remote;

/// <summary>A client gives up requests that allow no wait, because their server is slow.</summary>
public sealed class RemoteCancellationTests
{
    [Fact]
    public async Task Stream_CancelledRequestWithoutAWait_CostsNothingAndEndsNoOther()
    {
        var rules = new LocalRules([LimitBy.Credits("wallet", 100, 100, "user")]);
        await using var local = new LocalThrottle(rules);
        var slow = new SlowThrottle(local);
        await using var server = await RemoteHarness.StartServerAsync(rules, slow);
        using var caller = new GrpcCaller(server);
        var method = GrpcCaller.MethodOf<Wire.AcquireEachRequest, Wire.AcquireEachResponse>(
            "throttle.v1.Throttle/AcquireEach", MethodType.DuplexStreaming);
        using var call = caller.Invoker.AsyncDuplexStreamingCall(method, null, default);

        await call.RequestStream.WriteAsync(Ask(number: 1, cost: 10));
        await call.RequestStream.WriteAsync(Ask(number: 2, cost: 20));
        await call.RequestStream.WriteAsync(new() { Number = 1, Cancel = true });
        await call.RequestStream.WriteAsync(Ask(number: 3, cost: 40));
        await Eventually.IsTrueAsync(() => slow.Asked == 3, "the server has read the cancellation");
        slow.MayAnswer.SetResult();
        await call.RequestStream.CompleteAsync();

        var answers = await call.ResponseStream.ReadAllAsync().OrderBy(answer => answer.Number).ToListAsync();
        Assert.Equal(40, (await local.InspectAsync("wallet", "1"))?.Limiter.Remaining);
        Assert.Equal((int)StatusCode.Cancelled, Assert.Single(answers[0].Errors).Code);
        Assert.All(answers[1..], answer => Assert.True(Assert.Single(answer.Decisions).Allowed));
    }

    [Fact]
    public async Task Stream_ThatEndsBeforeItsAnswer_CostsNothing()
    {
        var rules = new LocalRules([LimitBy.Credits("wallet", 100, 100, "user")]);
        await using var local = new LocalThrottle(rules);
        var late = new LateThrottle(local);
        await using var server = await RemoteHarness.StartServerAsync(rules, late);
        var remote = new RemoteThrottle(RemoteHarness.AddressOf(server));
        var asking = remote.ReserveAsync(new([("user", "1")], 30));
        await LeavesAsync(70);

        remote.Dispose();

        Assert.NotNull((await asking).Error);
        await LeavesAsync(100);

        Task LeavesAsync(long credits) => Eventually.IsTrueAsync(
            async () => (await local.InspectAsync("wallet", "1"))?.Limiter.Remaining == credits, $"{credits} credits are left");
    }

    private static Wire.AcquireEachRequest Ask(ulong number, long cost) =>
        new() { Number = number, Requests = { new Wire.AcquireRequest { Attributes = { ["user"] = "1" }, Cost = cost } } };

    /// <summary>Takes the permits at once, and answers only after a cancellation.</summary>
    private sealed class LateThrottle(IThrottle inner) : DelegatingThrottle
    {
        protected override IThrottle Inner => inner;

        public override async ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
        {
            var decision = await inner.ReserveAsync(request, CancellationToken.None);
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return decision;
        }
    }

    private sealed class SlowThrottle(IThrottle inner) : DelegatingThrottle
    {
        private int _asked;

        public TaskCompletionSource MayAnswer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Asked => Volatile.Read(ref _asked);

        protected override IThrottle Inner => inner;

        public override async ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _asked);
            await MayAnswer.Task.WaitAsync(cancellationToken);
            return await inner.ReserveAsync(request, cancellationToken);
        }
    }
}
