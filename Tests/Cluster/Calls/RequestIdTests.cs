using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Requests with an id while silos stop and die.</summary>
public sealed class RequestIdTests
{
    [Theory]
    [InlineData(Durability.Persisted, true)]
    [InlineData(Durability.Persisted, false)]
    [InlineData(Durability.Memory, false)]
    public async Task Id_RepeatedAfterItsOwnerIsGone_TakesNothingMore(Durability durability, bool isKilled)
    {
        var rule = LimitBy.FixedWindow("daily", 500, "1d", "user") with { Durability = durability, OnError = OnError.Deny };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = [rule] });
        await cluster.PlaceAsync(cluster.Silos[1], "daily", "1");
        var request = new ThrottleRequest([("user", "1")], 100) { Id = new("order-1") };
        var first = await cluster.Throttle.AcquireAsync(request);

        await (isKilled ? cluster.KillAsync(cluster.Silos[1]) : cluster.Host.StopSiloAsync(cluster.Silos[1]));

        var again = first;
        await Eventually.IsTrueAsync(async () => (again = await cluster.Throttle.AcquireAsync(request)).Error is null, "the bucket answers again");
        Assert.Equal((true, first.At), (again.IsAllowed, again.At));

        // A request with an id reserves nothing in storage, so a crash costs nothing.
        Assert.Equal(400, again.Remaining);
        Assert.Equal(40, Assert.Single(await cluster.Throttle.SettleAsync(first.Hold!, 40)).Settlement!.Value.Charged);
        Assert.Equal(again.Remaining + 60, (await cluster.Throttle.InspectAsync("daily", "1"))!.Value.Limiter.Remaining);
    }

    /// <summary>The first answer of the bucket is held back until the call has been sent again.</summary>
    [Fact]
    public async Task Id_OfACallWhoseAnswerIsLate_IsSentAgainByTheClient()
    {
        var late = new LateAnswer();
        var clock = new SkippingClock();
        var rule = LimitBy.TokenBucket("per-user", 100, "1/h", "user") with { OnError = OnError.Deny };
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [rule],
            Services = services => services.AddSingleton<IIncomingGrainCallFilter>(late),
            ClientTimeouts = clock,
        });

        var asking = cluster.Throttle.AcquireAsync(new([("user", "1")], 40) { Id = new("order-1") });
        await Eventually.IsTrueAsync(() => late.Calls > 0, "the first answer is held");
        clock.Skip(new TimeShares(Patience.OfCall).Attempt);
        var decision = await asking;

        Assert.Equal((null, true, 60L), (decision.Error, decision.IsAllowed, decision.Remaining));
        Assert.True(late.Calls > 1, "The answer was not late.");
    }

    private sealed class LateAnswer : IIncomingGrainCallFilter
    {
        private readonly TaskCompletionSource _isAskedAgain = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _calls;

        public int Calls => Volatile.Read(ref _calls);

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            await context.Invoke();
            if (context.MethodName == nameof(IBucketGrain.RunAsync))
            {
                if (Interlocked.Increment(ref _calls) > 1)
                {
                    _isAskedAgain.TrySetResult();
                }

                await _isAskedAgain.Task;
            }
        }
    }
}
