using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A request with an id has spent credits and is refused by a second balance, just as an outage begins.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LateWithdrawalTests : IAsyncLifetime
{
    private readonly LoggedWarnings _log = new();
    private ThrottleCluster _cluster = null!;
    private volatile bool _isDown;
    private volatile int _failedWithdrawals;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules =
        [
            LimitBy.Credits("wallet", 1_000, 100, "user") with
            {
                Plans = new("plan", [new("pro", LimitBy.FixedWindow("pro", 5_000, "1d").Limit)]),
            },
            LimitBy.SlidingLog("daily", 100, "1d", "team") with { Durability = Durability.Memory },
            LimitBy.Credits("small", 1, 1, "small"),
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips().ConfigureLogging(logging => logging.AddProvider(_log)),
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(45)]
    public async Task Acquire_WithAnIdThatIsRefusedAsALongOutageBegins_GetsItsCreditsBack(int minutes)
    {
        await RefuseInAnOutageAsync();
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(minutes));
        var failed = _failedWithdrawals;
        _cluster.Setup.SiloTimeouts.Skip(TimeSpan.FromMinutes(minutes));
        await Eventually.IsTrueAsync(() => _failedWithdrawals >= failed + 2, "the withdrawal is still repeated");

        _isDown = false;

        await _cluster.Setup.SiloTimeouts.SkipUntilAsync(AssertRefundedAsync());
    }

    [Fact]
    public async Task Acquire_WithAnIdThatIsRefusedAsAnEndlessOutageBegins_LogsIt()
    {
        await RefuseInAnOutageAsync();

        _cluster.Setup.SiloTimeouts.Skip(TimeSpan.FromHours(2));

        await Eventually.IsTrueAsync(() => _log.Lines.Any(IsOfWithdrawal), "the charge is logged");

        static bool IsOfWithdrawal(string line) => line.Contains("with an id may stay charged under wallet", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_BetweenTheAttemptsOfAWithdrawal_SendsItAtOnce()
    {
        await RefuseInAnOutageAsync();
        await SkipPausesAsync(count: 8);
        await _cluster.SettleAsync();
        _isDown = false;

        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);

        Assert.Equal(100, await ReadBalanceAsync());
    }

    [Fact]
    public async Task Withdrawal_FromAQuotaInMemory_IsRepeatedToo()
    {
        _isDown = true;
        await Services.GetRequiredService<IThrottle>().AcquireAsync(new([("team", "1"), ("small", "1")], 30) { Id = new("order") });
        Assert.Equal(70, (await _cluster.Throttle.InspectAsync("daily", "1"))!.Value.Limiter.Remaining);

        _isDown = false;
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);

        Assert.Equal(100, (await _cluster.Throttle.InspectAsync("daily", "1"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Withdrawal_AfterAChangeOfPlan_KeepsTheNewPlan()
    {
        await RefuseInAnOutageAsync();
        await _cluster.Throttle.AcquireAsync([("user", "1"), ("plan", "pro")]);

        _isDown = false;
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);

        Assert.Equal(5_000, (await _cluster.Throttle.InspectAsync("wallet", "1"))!.Value.Limiter.Limit);
        Assert.Equal(99, (await _cluster.Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    private async Task RefuseInAnOutageAsync()
    {
        _isDown = true;
        await Services.GetRequiredService<IThrottle>().AcquireAsync(new([("user", "1"), ("small", "1")], 30) { Id = new("order") });
        Assert.Equal(70, await ReadBalanceAsync());
    }

    /// <summary>Skips time until this many more withdrawals have failed.</summary>
    private Task SkipPausesAsync(int count)
    {
        var last = _failedWithdrawals + count;
        return Eventually.IsTrueAsync(HasFailedOrSkip, $"withdrawal {last} is sent");

        bool HasFailedOrSkip()
        {
            if (_failedWithdrawals >= last)
            {
                return true;
            }

            _cluster.Setup.SiloTimeouts.Skip(TimeSpan.FromSeconds(4));
            return false;
        }
    }

    private async Task<long> ReadBalanceAsync() => (await _cluster.Throttle.InspectAsync("wallet", "1"))!.Value.Limiter.Remaining;

    private async Task AssertRefundedAsync()
    {
        await Eventually.IsTrueAsync(async () => await ReadBalanceAsync() > 70, "the credits are back");
        await _cluster.SettleAsync();
        Assert.Equal(100, await ReadBalanceAsync());
    }

    private Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        if (_isDown && call.MethodName is nameof(IBucketGrain.RunAsync) && ((OpWire)call.Request.GetArgument(0)!).ToOp().Op is WithdrawOp)
        {
            Interlocked.Increment(ref _failedWithdrawals);
            throw new LimitExceededException("The bucket has too many calls.");
        }

        return call.Invoke();
    }
}
