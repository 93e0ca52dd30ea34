using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A request without an id matches a balance of 100 and a rate of 50.</summary>
[Trait("Category", "Exhaustive")]
public sealed class BalancesLastTests : IAsyncLifetime
{
    private static readonly ThrottleRequest TooFast = new([("user", "1"), ("address", "a")], 60);
    private static readonly ThrottleRequest InLimit = TooFast with { Cost = 10 };
    private ThrottleCluster _cluster = null!;
    private Func<Task> _afterWallet = () => Task.CompletedTask;
    private Func<Task> _afterRate = () => Task.CompletedTask;

    private IThrottle Throttle => _cluster.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules = [LimitBy.Credits("wallet", 1_000, 100, "user"), LimitBy.TokenBucket("rate", 50, "50/h", "address")],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips(),
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("alone")]
    [InlineData("waiting")]
    [InlineData("batch")]
    public async Task Refusal_WhileTheAnswersOfTheBalanceAreLost_CostsNothing(string way)
    {
        _afterWallet = () => throw new TimeoutException();

        IReadOnlyList<Decision> decisions = way switch
        {
            "alone" => [await Throttle.AcquireAsync(TooFast)],
            "waiting" => [await Throttle.AcquireAsync(TooFast with { MaxWait = TimeSpan.FromSeconds(1) })],
            _ => await Throttle.ReserveEachAsync([TooFast, TooFast]),
        };

        Assert.All(decisions, decision => Assert.False(decision.IsAllowed));
        Assert.Equal(100, await ReadAsync("wallet", "1"));
    }

    [Fact]
    public async Task Refusal_ByTheRate_WritesNothing()
    {
        await Throttle.AcquireAsync(InLimit);
        var wallet = _cluster.Storage.Grains.Single(grain => IsOf(grain, "wallet"));
        var writes = _cluster.Storage.WritesOf(wallet);

        await Throttle.AcquireAsync(TooFast);
        await Throttle.ReserveEachAsync([TooFast, TooFast]);
        await _cluster.SettleAsync();

        Assert.Equal(writes, _cluster.Storage.WritesOf(wallet));
    }

    [Fact]
    public async Task Refusal_ByTheRate_KeepsNoCreditsFromAConcurrentRequest()
    {
        Decision? concurrent = null;
        _afterWallet = async () => concurrent = await _cluster.Throttle.AcquireAsync(new([("user", "1")], 100));

        await Throttle.AcquireAsync(TooFast);

        Assert.True(concurrent?.IsAllowed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Refusal_ByTheBalance_HoldsTheRateForOneRoundTrip(int requests)
    {
        await Throttle.AcquireAsync(new([("user", "1")], 100));
        var walletAnswers = 0;
        var bothAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _afterRate = () => bothAsked.Task;
        _afterWallet = () =>
        {
            Interlocked.Increment(ref walletAnswers);
            bothAsked.TrySetResult();
            return Task.CompletedTask;
        };
        await _cluster.EndBucketsAsync();

        var decisions = await Throttle.ReserveEachAsync([.. Enumerable.Repeat(InLimit, requests)]);

        Assert.All(decisions, decision => Assert.True(decision.NeverFits));
        Assert.Equal(1, walletAnswers);
        Assert.Equal(50, await ReadAsync("rate", "a"));
    }

    [Fact]
    public async Task Request_WhoseLookAtTheBalanceIsLost_LooksAgainAndPays()
    {
        var answers = 0;
        _afterWallet = () => ++answers == 1 ? throw new SiloUnavailableException() : Task.CompletedTask;

        var decision = await Throttle.AcquireAsync(InLimit);

        Assert.All(decision.Rules, rule => Assert.Null(rule.Error));
        Assert.Equal(90, await ReadAsync("wallet", "1"));
    }

    [Fact]
    public async Task Request_WhoseRateFailsOpen_IsCharged()
    {
        _afterRate = () => throw new InvalidOperationException("The bucket is broken.");

        var decision = await Throttle.AcquireAsync(InLimit);

        Assert.True(decision.IsAllowed);
        Assert.NotNull(decision.Rules[1].Error);
        Assert.Equal(90, await ReadAsync("wallet", "1"));
    }

    [Theory]
    [InlineData("rate", 1)]
    [InlineData("wallet", 1)]
    [InlineData("wallet", 2)]
    public async Task Request_CancelledAtOneAnswer_CostsNothingUnderEitherRule(string rule, int answer)
    {
        using var cancel = new CancellationTokenSource();
        var mayAnswer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _afterRate = () => CancelAtAsync("rate");
        _afterWallet = () => CancelAtAsync("wallet");

        var asking = Throttle.AcquireAsync(InLimit, cancel.Token).AsTask();
        await Eventually.IsTrueAsync(() => cancel.IsCancellationRequested, "the call is cancelled");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _cluster.Setup.SiloTimeouts.SkipUntilAsync(asking));
        mayAnswer.SetResult();

        await Eventually.IsTrueAsync(async () => await ReadAsync("rate", "a") == 50, "the permits are back");
        await Eventually.IsTrueAsync(async () => await ReadAsync("wallet", "1") == 100, "the credits are back");

        async Task CancelAtAsync(string answering)
        {
            if (answering == rule && --answer == 0)
            {
                await cancel.CancelAsync();
                await mayAnswer.Task;
            }
        }
    }

    private static bool IsOf(GrainId grain, string rule) => $"{grain.Key}".Contains(rule, StringComparison.Ordinal);

    private async Task<long> ReadAsync(string rule, string key) =>
        (await _cluster.Throttle.InspectAsync(rule, key))!.Value.Limiter.Remaining;

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        await call.Invoke();
        if (call.Result is BucketReply or BucketReply[])
        {
            await (IsOf(call.TargetId, "wallet") ? _afterWallet() : _afterRate());
        }
    }
}
