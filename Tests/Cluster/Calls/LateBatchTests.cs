using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Routing;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>The buckets of a batch grant their permits, but answer only after their silos have reported them as failed.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LateBatchTests : IAsyncLifetime
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 20).Select(key => $"{key}")];
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ThrottleCluster _cluster = null!;
    private int _grants;

    public async Task InitializeAsync()
    {
        _cluster = await ThrottleCluster.StartAsync(new()
        {
            Rules =
            [
                LimitBy.FixedWindow("open", 100, "1d", "open"),
                LimitBy.FixedWindow("closed", 100, "1d", "closed") with { OnError = OnError.Deny },
                LimitBy.Concurrency("jobs", 100, "10m", "jobs") with { Durability = Durability.Persisted },
                LimitBy.FixedWindow("small", 1, "1d", "small") with { OnError = OnError.Deny },
            ],
            Services = services => new CallFilter(InvokeAsync).AddTo(services),
            Silo = silo => silo.OutlastSkips(),
        });
        await _cluster.OpenShardsAsync();
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("closed", false, 100, false)]
    [InlineData("closed", false, 100, true)]
    [InlineData("jobs", true, 100, false)]
    [InlineData("jobs", true, 100, true)]
    [InlineData("open", true, 70, false)]
    [InlineData("open", true, 70, true)]
    public async Task Batch_UnderOneRule_PaysOnlyAQuotaThatFailsOpen(string rule, bool isAllowed, long remaining, bool isInSilo)
    {
        var decisions = await TimeOutAsync(key => [(rule, key)], isInSilo);

        Assert.All(decisions, decision => Assert.Equal(isAllowed, decision.IsAllowed));
        Assert.Equal(Enumerable.Repeat(remaining, Keys.Length), await AnswerAndReadAsync(rule, isInSilo));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batch_ThatAnotherRuleRefusesInPart_PaysForTheOtherRequests(bool isInSilo)
    {
        var decisions = await TimeOutAsync(key => [("open", key), (key.Length == 1 ? "small" : "no rule", key)], isInSilo);

        Assert.Equal(Keys.Select(key => key.Length > 1), decisions.Select(decision => decision.IsAllowed));
        Assert.Equal(Keys.Select(key => key.Length > 1 ? 70L : 100L), await AnswerAndReadAsync("open", isInSilo));
    }

    [Fact]
    public async Task Batch_ThatFailsClosedOnASlowStore_GetsItsPermitsBack()
    {
        _cluster.Storage.Hold(StorageOperation.Read);
        var services = ServicesOf(isInSilo: true);
        ThrottleRequest[] requests = [.. Keys.Select(key => new ThrottleRequest([("closed", key)], 30))];
        var asking = services.GetRequiredService<IThrottle>().ReserveEachAsync(requests).AsTask();
        await Eventually.IsTrueAsync(() => _cluster.Storage.Waiting >= Keys.Length, "all buckets wait for the store");

        // The silos give up before the caller does.
        _cluster.Setup.SiloTimeouts.Skip(new TimeShares(Patience.OfCall).Batch);
        var decisions = await _cluster.Setup.SiloTimeouts.SkipUntilAsync(asking);
        _cluster.Storage.Release(StorageOperation.Read);

        Assert.DoesNotContain(decisions, decision => decision.IsAllowed);
        Assert.Equal(Enumerable.Repeat(100L, Keys.Length), await AnswerAndReadAsync("closed", isInSilo: true));
    }

    [Fact]
    public async Task Reply_ThatNobodyFetches_IsForgotten()
    {
        var late = ServicesOf(isInSilo: true).GetRequiredService<LateReplies>();
        var batch = new BatchWire { Owners = ["open"], OwnerOf = [0], Keys = ["1"], Permits = [30] };
        var message = Task.FromResult<BucketReply[]>([new() { IsAllowed = true, Permits = 30 }]);
        var failures = late.Keep(batch, message, new() { Status = BucketStatus.Failed });
        var id = failures[0].Ticket!.Value.Id;
        Assert.Equal(30, (await late.GetAsync(id)).Permits);

        _cluster.Setup.SiloTimeouts.Skip(Patience.OfCall);

        await Eventually.IsTrueAsync(async () => (await late.GetAsync(id)).Status == BucketStatus.Failed, "the reply is forgotten");
    }

    private IServiceProvider ServicesOf(bool isInSilo) => isInSilo ? _cluster.Silos[0].ServiceProvider : _cluster.Client.ServiceProvider;

    private async Task<IReadOnlyList<Decision>> TimeOutAsync(Func<string, Attributes> attributesOf, bool isInSilo)
    {
        ThrottleRequest[] requests = [.. Keys.Select(key => new ThrottleRequest(attributesOf(key), 30))];
        var asking = ServicesOf(isInSilo).GetRequiredService<IThrottle>().ReserveEachAsync(requests).AsTask();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _grants) == Keys.Length, "all buckets have granted their permits");
        _cluster.Setup.SiloTimeouts.Skip(new TimeShares(Patience.OfCall).Batch);
        return await _cluster.Setup.SiloTimeouts.SkipUntilAsync(asking);
    }

    private async Task<long[]> AnswerAndReadAsync(string rule, bool isInSilo)
    {
        _mayAnswer.SetResult();
        await ServicesOf(isInSilo).GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        return await Task.WhenAll(Keys.Select(async key => (await _cluster.Throttle.InspectAsync(rule, key))!.Value.Limiter.Remaining));
    }

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        await call.Invoke();
        if (call is { Grain: ITokenBucketGrain, Result: BucketReply[] and [{ Permits: > 0 }] })
        {
            Interlocked.Increment(ref _grants);
            await _mayAnswer.Task;
        }
    }
}
