using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>One rule refuses a request, and the return of its other permits fails. Each bucket had 50 permits left before.</summary>
[Trait("Category", "Exhaustive")]
public sealed class FailedReturnTests : IAsyncLifetime
{
    private ThrottleCluster _cluster = null!;
    private Func<Task> _afterGrant = () => Task.CompletedTask;
    private Func<IOutgoingGrainCallContext, Task> _sendReturn = call => call.Invoke();
    private volatile bool _isSilent;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    private IThrottle Throttle => Services.GetRequiredService<IThrottle>();

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Rules =
        [
            LimitBy.FixedWindow("daily", 100, "1d", "daily"),
            LimitBy.TokenBucket("slow", 100, "100/h", "slow"),
            LimitBy.Concurrency("jobs", 100, "10m", "jobs"),
            LimitBy.FixedWindow("small", 1, "1d", "small"),
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips(),
    });

    public static TheoryData<string, int> Requests => new()
    {
        { "daily", 1 }, { "daily", 5 }, { "slow", 1 }, { "slow", 5 }, { "jobs", 1 }, { "jobs", 5 },
    };

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Return_ToASilentSilo_IsSentWhenItAnswersAgain(string rule, int count)
    {
        await PrepareAsync(rule);
        _afterGrant = OpenCircuitAsync;

        await RefuseAsync(rule, count);
        _isSilent = false;

        await AssertReturnedAsync(rule);
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Return_ThatAnOverloadRejects_IsRepeated(string rule, int count)
    {
        await PrepareAsync(rule);
        var rejections = 0;
        _sendReturn = call =>
            Interlocked.Increment(ref rejections) <= 2 ? throw new LimitExceededException("Too many calls.") : call.Invoke();

        await RefuseAsync(rule, count);

        await AssertReturnedAsync(rule);
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Return_WhoseAnswerIsLost_CountsOnce(string rule, int count)
    {
        await PrepareAsync(rule);
        _sendReturn = async call =>
        {
            _sendReturn = next => next.Invoke();
            await call.Invoke();
            throw new TimeoutException();
        };

        await RefuseAsync(rule, count);

        await AssertReturnedAsync(rule);
    }

    [Fact]
    public async Task Leases_WhoseBatchIsLost_AreEndedLater()
    {
        await PrepareAsync("jobs");
        _sendReturn = _ =>
        {
            _sendReturn = next => next.Invoke();
            throw new TimeoutException();
        };

        await RefuseAsync("jobs", count: 5);

        await AssertReturnedAsync("jobs");
    }

    [Fact]
    public async Task Lease_WhoseHolderRepeatsItsEnd_IsRepeatedInTheBackgroundOnlyOnce()
    {
        await _cluster.PlaceAsync(_cluster.Silos[1], "jobs", "1");
        var held = await Throttle.AcquireAsync(new([("jobs", "1")], 50));
        _sendReturn = _ => throw new InvalidOperationException("The bucket fails.");

        for (var i = 0; i < 20; i++)
        {
            var answer = await ((ILeaseAnswers)Throttle).TryEndLeaseAsync(held.Lease!, CancellationToken.None);
            Assert.NotNull(answer.Error);
        }

        var owed = Services.GetRequiredService<OwedPermits>();
        Assert.Equal(1, owed.LeaseCount);
        _sendReturn = call => call.Invoke();
        await Eventually.IsTrueAsync(() => owed.LeaseCount == 0, "the repeats have ended");
        Assert.Equal(100, await ReadAsync("jobs"));
    }

    [Fact]
    public async Task Return_AfterALongOutage_AddsNothingToARefilledBucket()
    {
        await PrepareAsync("slow");
        _afterGrant = OpenCircuitAsync;
        await RefuseAsync("slow", count: 1);

        _cluster.Time.Advance(TimeSpan.FromHours(1));
        _cluster.Setup.SiloTimeouts.Skip(TimeSpan.FromMinutes(2));
        await _cluster.Throttle.AcquireAsync(new([("slow", "1")], 100));
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        _isSilent = false;
        await Eventually.IsTrueAsync(() => Services.GetRequiredService<OwnerCircuits>().OpenCount == 0, "the circuit is closed");
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);

        Assert.Equal(0, await ReadAsync("slow"));
    }

    private static bool IsReturn(IOutgoingGrainCallContext call)
    {
        var first = call.Request.GetArgumentCount() > 0 ? call.Request.GetArgument(0) : null;
        return first is BatchWire { Returns: not null } || (first is OpWire wire && wire.ToOp().Op is ReturnOp);
    }

    private async Task PrepareAsync(string rule)
    {
        await _cluster.PlaceAsync(_cluster.Silos[1], rule, "1");
        await _cluster.PlaceAsync(_cluster.Silos[0], "small", "2");
        await Throttle.AcquireAsync(new([(rule, "1")], 50));
        await Throttle.AcquireAsync([("small", "2")]);
    }

    private async Task RefuseAsync(string rule, int count)
    {
        var request = new ThrottleRequest([(rule, "1"), ("small", "2")]);
        var decisions = await Throttle.ReserveEachAsync([.. Enumerable.Repeat(request, count)]);
        Assert.DoesNotContain(decisions, decision => decision.IsAllowed);
    }

    private async Task OpenCircuitAsync()
    {
        var circuits = Services.GetRequiredService<OwnerCircuits>();
        _afterGrant = () => Task.CompletedTask;
        _isSilent = true;
        circuits.Suspect(_cluster.Silos[1].SiloAddress.GetConsistentHashCode());
        await Eventually.IsTrueAsync(() => circuits.OpenCount == 1, "the circuit is open");
    }

    private async Task AssertReturnedAsync(string rule)
    {
        await Eventually.IsTrueAsync(async () => await ReadAsync(rule) >= 50, "the permits are back");
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        Assert.Equal(50, await ReadAsync(rule));
    }

    private async Task<long> ReadAsync(string rule) => (await _cluster.Throttle.InspectAsync(rule, "1"))!.Value.Limiter.Remaining;

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        if (call.MethodName is nameof(IBatchGrain.IsSilentAsync))
        {
            call.Response = Response.FromResult(_isSilent);
            return;
        }

        if (IsReturn(call))
        {
            await _sendReturn(call);
            return;
        }

        await call.Invoke();
        if (call.Result is BucketReply { Permits: > 0 } or (BucketReply[] and [{ Permits: > 0 }, ..]))
        {
            await _afterGrant();
        }
    }
}
