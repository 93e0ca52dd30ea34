using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.Invocation;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A request has spent credits, and is then cancelled or refused by a second balance, or its answer is late.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OwedCreditsTests : IAsyncLifetime
{
    private static readonly ThrottleRequest OnlyCredits = new([("user", "1")], 30);
    private static readonly ThrottleRequest Refused = new([("user", "1"), ("small", "1")], 30);
    private readonly LoggedWarnings _log = new();
    private readonly TaskCompletionSource<int> _ownerThatGranted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _smallHasRefused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<ReturnOp> _returns = new();
    private ThrottleCluster _cluster = null!;
    private volatile bool _isSilent;
    private volatile bool _isOwnerOld;
    private int _releasedReceipts;
    private Action _beforeReturn = () => { };
    private Action _afterReturn = () => { };
    private Func<IOutgoingGrainCallContext, Task>? _nextReturn;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules =
        [
            LimitBy.Credits("wallet", 1_000, 100, "user"),
            LimitBy.Credits("small", 1, 1, "small"),
            LimitBy.TokenBucket("large", 100, "100/s", "large"),
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips().ConfigureLogging(logging => logging.AddProvider(_log)),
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
        var asking = await SpendAsync(Refused, CancellationToken.None);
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

    [Theory]
    [InlineData(StorageFault.FailsBefore, false)]
    [InlineData(StorageFault.FailsAfter, false)]
    [InlineData(StorageFault.FailsBefore, true)]
    public async Task Acquire_RefusedWhileTheStoreFails_GetsItsCreditsBackOnce(StorageFault fault, bool hasLeftMemory)
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        if (hasLeftMemory)
        {
            await _cluster.EndBucketsAsync();
        }

        _cluster.Storage.Break((_, _) => fault);
        _afterReturn = () => _cluster.Storage.Break(null);
        _mayAnswer.SetResult();
        Assert.False((await asking).IsAllowed);
        await _cluster.EndBucketsAsync();

        Assert.Equal(100, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Acquire_RefusedWhileTheRulesOfItsSiloLag_GetsItsCreditsBack()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        var rules = Services.GetRequiredService<IRules>();
        await rules.ReplaceAsync([.. rules.Current.Rules, LimitBy.TokenBucket("new", 1, "1/s", "new")]);

        _nextReturn = call =>
        {
            call.Response = Response.FromResult(new OpReply { Status = BucketStatus.Stale });
            return Task.CompletedTask;
        };
        _mayAnswer.SetResult();

        Assert.False((await asking).IsAllowed);
        Assert.Equal(100, await ReadBalanceAsync());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Acquire_WhoseRefundOrItsAnswerIsLost_GetsItsCreditsBackOnce(bool hasRun, bool leavesMemory)
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await _cluster.Throttle.AcquireAsync(OnlyCredits);
        _nextReturn = async call =>
        {
            await (hasRun ? call.Invoke() : Task.CompletedTask);
            await (leavesMemory ? _cluster.EndBucketsAsync() : Task.CompletedTask);
            throw new SiloUnavailableException();
        };

        _mayAnswer.SetResult();
        await asking;

        Assert.Equal(70, await ReadBalanceAsync());
        Assert.DoesNotContain(_log.Lines, IsOfCharge);
    }

    [Fact]
    public async Task Acquire_WhoseRefundIsAnsweredTooLate_IsConfirmedWithoutAnotherWrite()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        var wallet = _cluster.Storage.Grains.Single(IsOfWallet);
        var writes = _cluster.Storage.WritesOf(wallet);
        _nextReturn = async call =>
        {
            await call.Invoke();
            throw new TimeoutException();
        };

        _mayAnswer.SetResult();
        await asking;

        Assert.Equal(2, _returns.Count);
        Assert.Equal(writes + 1, _cluster.Storage.WritesOf(wallet));
    }

    [Fact]
    public async Task Acquire_WhoseRefundWasNotStoredWhenItsBucketLeft_GetsItsCreditsBackOnce()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await _cluster.Throttle.AcquireAsync(OnlyCredits);
        _nextReturn = async call =>
        {
            _cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
            await call.Invoke();
            await _cluster.EndBucketsAsync();
            _cluster.Storage.Break(null);
        };

        _mayAnswer.SetResult();
        await asking;
        await _cluster.EndBucketsAsync();

        Assert.Equal(70, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Acquire_WhoseRefundIsOvertakenByAnother_GetsBothBack()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await _cluster.Throttle.AcquireAsync(OnlyCredits);
        _nextReturn = async call =>
        {
            await Services.GetRequiredService<IThrottle>().AcquireAsync(Refused);
            await call.Invoke();
        };

        _mayAnswer.SetResult();
        await asking;

        Assert.Equal(70, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Acquire_WhoseRefundFollowsAChangeOfPlan_KeepsTheNewPlan()
    {
        var rules = Services.GetRequiredService<IRules>();
        var pro = LimitBy.FixedWindow("wallet", 5_000, "1d", "user").Limit;
        await rules.ReplaceAsync([rules.Current.Rules[0] with { Plans = new("plan", [new("pro", pro)]) }, .. rules.Current.Rules.Skip(1)]);
        var asking = await SpendAsync(Refused, CancellationToken.None);
        _nextReturn = async call =>
        {
            await Services.GetRequiredService<IThrottle>().AcquireAsync([("user", "1"), ("plan", "pro")]);
            await call.Invoke();
        };

        _mayAnswer.SetResult();
        await asking;
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _releasedReceipts) == 1, "the receipt is released");

        Assert.Equal(5_000, (await _cluster.Throttle.InspectAsync("wallet", "1"))!.Value.Limiter.Limit);
        Assert.Equal(70, (await _cluster.Throttle.AcquireAsync(OnlyCredits)).Remaining);
    }

    [Fact]
    public async Task Acquire_RefusedForNewKeys_LeavesNoRecord()
    {
        _mayAnswer.SetResult();
        var throttle = Services.GetRequiredService<IThrottle>();

        var asking = Enumerable.Range(0, 50).Select(i => throttle.AcquireAsync(new([("user", $"{i / 2}"), ("small", "1")], 30)).AsTask());
        await Task.WhenAll(asking);
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _releasedReceipts) == 50, "all receipts are released");
        await _cluster.EndBucketsAsync();

        Assert.DoesNotContain(_cluster.Storage.Grains, IsOfWallet);
    }

    [Fact]
    public async Task Acquire_WhoseFirstRefundArrivesAfterItsRepeat_GetsItsCreditsBackOnce()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await _cluster.Throttle.AcquireAsync(OnlyCredits);
        _nextReturn = _ => throw new TimeoutException();
        _mayAnswer.SetResult();
        await asking;
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _releasedReceipts) == 1, "the receipt is released");

        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        var late = OpWire.From(_returns.First());
        await _cluster.Bucket("wallet", "1").RunAsync(late, _cluster.Rules.Current.Version, null, CancellationToken.None);

        Assert.Equal(70, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Acquire_RefusedBySilosThatKeepNoReceipts_GetsItsCreditsBack()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        _isOwnerOld = true;
        _nextReturn = _ => throw new LimitExceededException("The bucket has too many calls.");

        _mayAnswer.SetResult();
        await asking;

        Assert.Equal(100, await ReadBalanceAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquire_WhoseRefundLosesItsAnswerAmongSilosThatKeepNoReceipts_LogsItAndPaysOnce(bool wasOwnerOld)
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await _cluster.Throttle.AcquireAsync(OnlyCredits);
        _isOwnerOld = wasOwnerOld;
        _afterReturn = () =>
        {
            _afterReturn = () => { };
            _isOwnerOld = true;
            throw new SiloUnavailableException();
        };

        _mayAnswer.SetResult();
        await Eventually.IsTrueAsync(() => _returns.Count > 1, "the owner has refused a receipt");
        _cluster.Setup.SiloTimeouts.Skip(TimeSpan.FromHours(2));
        await asking;
        await Eventually.IsTrueAsync(() => _log.Lines.Any(IsOfCharge), "the charge is logged");

        Assert.Equal(70, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Stop_WhileARefundCannotBeSent_LogsIt()
    {
        var asking = await SpendAsync(Refused, CancellationToken.None);
        await OpenCircuitAsync();
        _mayAnswer.SetResult();
        await asking;

        var stopping = Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        await _cluster.Setup.SiloTimeouts.SkipUntilAsync(stopping);
        _isSilent = false;

        Assert.Contains(_log.Lines, line => line.Contains("may stay charged", StringComparison.Ordinal));
    }

    [Fact]
    public async Task ReserveEach_CancelledWhileARefusalIsRefunded_ChargesOnlyWhatItsCallerGets()
    {
        using var cancel = new CancellationTokenSource();
        _beforeReturn = cancel.Cancel;
        ThrottleRequest[] requests = [OnlyCredits, Refused];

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

    private static bool IsOfWallet(GrainId grain) => $"{grain.Key}".Contains("wallet", StringComparison.Ordinal);

    private static bool IsOfCharge(string line) => line.Contains("30 credits of wallet may stay charged", StringComparison.Ordinal);

    /// <summary>Returns the call once its credits are spent. Its answer is held back.</summary>
    private async Task<Task<Decision>> SpendAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        var asking = Services.GetRequiredService<IThrottle>().AcquireAsync(request, cancellationToken).AsTask();
        await _ownerThatGranted.Task.WaitAsync(Patience.OfTest, CancellationToken.None);

        // Both balances are asked at once. A fault that came before the refusal would let the request fail open.
        if (request == Refused)
        {
            await _smallHasRefused.Task.WaitAsync(Patience.OfTest, CancellationToken.None);
        }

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

    private async Task ReturnAsync(IOutgoingGrainCallContext call)
    {
        var op = ((OpWire)call.Request.GetArgument(0)!).ToOp().Op;
        if (op is ReturnOp { Grant.Permits: 0 })
        {
            await call.Invoke();
            Interlocked.Increment(ref _releasedReceipts);
            return;
        }

        if (op is ReturnOp back)
        {
            _returns.Enqueue(back);
            if (Interlocked.Exchange(ref _nextReturn, null) is { } send)
            {
                await send(call);
                return;
            }

            if (_isOwnerOld && back.HasReceipt)
            {
                throw new FormatException("The pack has 3 numbers and 0 texts that this version of Throttle does not know.");
            }
        }

        _beforeReturn();
        await call.Invoke();
        _afterReturn();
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
            await ReturnAsync(call);
            return;
        }

        await call.Invoke();
        if (call.Result is BucketReply { Permits: > 0 } reply && IsOfWallet(call.TargetId))
        {
            _ownerThatGranted.TrySetResult(reply.Owner);
            await _mayAnswer.Task;
        }
        else if (call.Result is BucketReply && $"{call.TargetId.Key}".Contains("small", StringComparison.Ordinal))
        {
            _smallHasRefused.TrySetResult();
        }
    }
}
