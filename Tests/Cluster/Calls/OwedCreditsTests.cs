using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization.Invocation;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A request has spent credits, and is then cancelled or refused, or its answer is late.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OwedCreditsTests : IAsyncLifetime
{
    private static readonly ThrottleRequest OnlyCredits = new([("user", "1")], 30);
    private readonly TaskCompletionSource<int> _ownerThatGranted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ThrottleCluster _cluster = null!;
    private volatile bool _isSilent;
    private Action _beforeReturn = () => { };

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules =
        [
            LimitBy.Credits("wallet", 1_000, 100, "user"),
            LimitBy.TokenBucket("small", 1, "1/s", "small"),
            LimitBy.TokenBucket("large", 100, "100/s", "large"),
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("no rule")]
    [InlineData("large")]
    public async Task Acquire_CancelledWhileItsSiloIsSilent_GetsItsCreditsBackLater(string otherRule)
    {
        using var cancel = new CancellationTokenSource();
        var asking = await SpendAsync(new([("user", "1"), (otherRule, "1")], 30), cancel.Token);
        await OpenCircuitAsync();

        await cancel.CancelAsync();
        _mayAnswer.SetResult();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        _isSilent = false;

        await AssertRefundedAsync();
    }

    [Fact]
    public async Task Acquire_RefusedByAnotherRuleWhileItsSiloIsSilent_GetsItsCreditsBackLater()
    {
        var asking = await SpendAsync(new([("user", "1"), ("small", "1")], 30), CancellationToken.None);
        await OpenCircuitAsync();

        _mayAnswer.SetResult();
        Assert.False((await asking).IsAllowed);
        _isSilent = false;

        await AssertRefundedAsync();
    }

    [Fact]
    public async Task Acquire_AnsweredLateByAnOverloadedBucket_GetsItsCreditsBack()
    {
        var asking = await SpendAsync(OnlyCredits, CancellationToken.None);
        _cluster.Setup.SiloTimeouts.Skip(Patience.OfCall);
        Assert.NotNull((await asking).Error);

        _beforeReturn = () =>
        {
            _beforeReturn = () => { };
            throw new LimitExceededException("The bucket has too many calls.");
        };
        _mayAnswer.SetResult();

        await AssertRefundedAsync();
    }

    [Fact]
    public async Task ReserveEach_CancelledWhileARefusalIsRefunded_ChargesOnlyWhatItsCallerGets()
    {
        using var cancel = new CancellationTokenSource();
        _beforeReturn = cancel.Cancel;
        ThrottleRequest[] requests = [OnlyCredits, new([("user", "1"), ("small", "1")], 30)];

        var asking = Services.GetRequiredService<IThrottle>().ReserveEachAsync(requests, cancel.Token).AsTask();
        await Task.WhenAny(asking);
        await _cluster.SettleAsync();

        Assert.True(cancel.IsCancellationRequested);
        Assert.Equal(asking.IsCompletedSuccessfully ? 70 : 100, await ReadBalanceAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_AfterACancelledCallerHasLeft_WaitsForItsCredits(bool isTimeUp)
    {
        using var cancel = new CancellationTokenSource();
        var asking = await SpendAsync(OnlyCredits, cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _cluster.Setup.SiloTimeouts.SkipUntilAsync(asking));
        var pending = Services.GetServices<IHostedService>().OfType<PendingReturns>().Single();

        var stopping = pending.StopAsync(new(canceled: isTimeUp));
        var hasWaited = !stopping.IsCompleted;
        _mayAnswer.SetResult();
        await stopping;

        Assert.True(hasWaited);
        Assert.Equal(100, await ReadBalanceAsync());
    }

    /// <summary>Returns the call once its credits are spent. Its answer is held back.</summary>
    private async Task<Task<Decision>> SpendAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        var asking = Services.GetRequiredService<IThrottle>().AcquireAsync(request, cancellationToken).AsTask();
        await _ownerThatGranted.Task.WaitAsync(Patience.OfTest, CancellationToken.None);
        Assert.Equal(70, await ReadBalanceAsync());
        return asking;
    }

    private async Task OpenCircuitAsync()
    {
        var circuits = Services.GetRequiredService<OwnerCircuits>();
        _isSilent = true;
        circuits.Suspect(await _ownerThatGranted.Task);
        await Eventually.IsTrueAsync(() => circuits.OpenCount == 1, "the circuit is open");
    }

    private async Task<long> ReadBalanceAsync() => (await _cluster.Throttle.InspectAsync("wallet", "1"))!.Value.Limiter.Remaining;

    private async Task AssertRefundedAsync()
    {
        await Eventually.IsTrueAsync(async () => await ReadBalanceAsync() > 70, "the credits are back");
        await _cluster.SettleAsync();
        Assert.Equal(100, await ReadBalanceAsync());
    }

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        if (call.MethodName is nameof(IBatchGrain.IsSilentAsync))
        {
            call.Response = Response.FromResult(_isSilent);
            return;
        }

        if (call.MethodName is nameof(IBucketGrain.RunAsync))
        {
            _beforeReturn();
        }

        await call.Invoke();
        if (call.Result is BucketReply reply && $"{call.TargetId.Key}".Contains("wallet", StringComparison.Ordinal))
        {
            _ownerThatGranted.SetResult(reply.Owner);
            await _mayAnswer.Task;
        }
    }
}
