using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Another silo grants the permits of a quota, but its answer comes after the caller's deadline.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LateGrantTests : IAsyncLifetime
{
    private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ThrottleCluster _cluster = null!;
    private volatile bool _isStalled;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    private IThrottle Throttle => Services.GetRequiredService<IThrottle>();

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Rules =
        [
            LimitBy.FixedWindow("open", 100, "1d", "open") with { Durability = Durability.Memory },
            LimitBy.FixedWindow("closed", 100, "1d", "closed") with { OnError = OnError.Deny },
            LimitBy.Concurrency("jobs", 100, "10m", "jobs") with { OnError = OnError.Deny, Durability = Durability.Persisted },
            LimitBy.Concurrency("slots", 100, "1m", "slots"),
            LimitBy.TokenBucket("large", 500, "100/s", "large"),
            LimitBy.Credits("wallet", 1, 1, "wallet") with { OnError = OnError.Deny },
            LimitBy.FixedWindow("small", 1, "1d", "small") with { OnError = OnError.Deny },
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips(),
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("closed", 1)]
    [InlineData("closed", 2)]
    [InlineData("jobs", 1)]
    public async Task Request_ThatFailsClosed_GetsItsPermitsBack(string rule, int count)
    {
        await StallAsync(rule);

        var decisions = await TimeOutAsync(AskAsync([(rule, "1")], count, CancellationToken.None));

        Assert.DoesNotContain(decisions, decision => decision.IsAllowed);
        Assert.Equal(99, await AnswerAndReadAsync(rule));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Request_ThatFailsOpen_StaysCounted(int count)
    {
        await StallAsync("open");

        var decisions = await TimeOutAsync(AskAsync([("open", "1")], count, CancellationToken.None));

        Assert.All(decisions, decision => Assert.True(decision.IsAllowed));
        Assert.Equal(99 - (30 * count), await AnswerAndReadAsync("open"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Request_ThatFailsOpen_LeavesNoLease(int count)
    {
        await StallAsync("slots");

        var decisions = await TimeOutAsync(AskAsync([("slots", "1")], count, CancellationToken.None));

        Assert.All(decisions, decision => Assert.True(decision.IsAllowed));
        Assert.Equal(99, await AnswerAndReadAsync("slots"));
    }

    [Theory]
    [InlineData("small", 1)]
    [InlineData("small", 2)]
    [InlineData("wallet", 1)]
    public async Task Request_ThatAnotherRuleRefuses_GetsItsPermitsBack(string other, int count)
    {
        await _cluster.PlaceAsync(_cluster.Silos[0], other, "1");
        await Throttle.AcquireAsync([(other, "1")]);
        await StallAsync("open");

        var decisions = await TimeOutAsync(AskAsync([("open", "1"), (other, "1")], count, CancellationToken.None));

        Assert.DoesNotContain(decisions, decision => decision.IsAllowed);
        Assert.Equal(99, await AnswerAndReadAsync("open"));
    }

    [Theory]
    [InlineData("open", "no rule")]
    [InlineData("open", "large")]
    [InlineData("closed", "no rule")]
    public async Task Request_ThatIsCancelled_GetsItsPermitsBackOnce(string rule, string other)
    {
        using var cancel = new CancellationTokenSource();
        await StallAsync(rule);
        var asking = AskAsync([(rule, "1"), (other, "1")], count: 1, cancel.Token);
        await _granted.Task.WaitAsync(Patience.OfStep);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _cluster.Setup.SiloTimeouts.SkipUntilAsync(asking));
        await PassDeadlineAsync();
        Assert.Equal(99, await AnswerAndReadAsync(rule));
    }

    private async Task StallAsync(string rule)
    {
        await _cluster.PlaceAsync(_cluster.Silos[1], rule, "1");
        Assert.Equal(99, (await Throttle.AcquireAsync([(rule, "1")])).Remaining);
        _isStalled = true;
    }

    private async Task<IReadOnlyList<Decision>> AskAsync(Attributes attributes, int count, CancellationToken cancellationToken)
    {
        var request = new ThrottleRequest(attributes, 30);
        return count == 1
            ? [await Throttle.AcquireAsync(request, cancellationToken)]
            : await Throttle.ReserveEachAsync([.. Enumerable.Repeat(request, count)], cancellationToken);
    }

    private async Task<IReadOnlyList<Decision>> TimeOutAsync(Task<IReadOnlyList<Decision>> asking)
    {
        await _granted.Task.WaitAsync(Patience.OfStep);
        await PassDeadlineAsync();
        return await asking;
    }

    private async Task PassDeadlineAsync()
    {
        var deadline = Services.GetRequiredService<GrainCalls>().Deadline(CancellationToken.None).Token;
        _cluster.Setup.SiloTimeouts.Skip(Patience.OfCall);
        await Eventually.IsTrueAsync(() => deadline.IsCancellationRequested, "the deadline has passed");
    }

    private async Task<long> AnswerAndReadAsync(string rule)
    {
        _mayAnswer.SetResult();
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        return (await _cluster.Throttle.InspectAsync(rule, "1"))!.Value.Limiter.Remaining;
    }

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        await call.Invoke();
        var hasGranted = call.Result switch
        {
            BucketReply reply => IsOfStalledRule(reply),
            BucketReply[] replies => Array.Exists(replies, IsOfStalledRule),
            _ => false,
        };
        if (hasGranted && _isStalled)
        {
            _granted.TrySetResult();
            await _mayAnswer.Task;
        }

        static bool IsOfStalledRule(BucketReply reply) => reply is { Permits: > 0, Limit: 100 };
    }
}
