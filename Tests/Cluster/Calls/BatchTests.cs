using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Many buckets that are asked together.</summary>
public sealed class BatchTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const int Keys = 60;

    private ThrottleCluster Cluster => shared.Cluster;

    [Theory]
    [InlineData(Durability.Memory)]
    [InlineData(Durability.Persisted)]
    public async Task ReserveEach_ManyKeys_AsksEachSiloOnceAndEachBucketInOrder(Durability durability)
    {
        await Cluster.UseAsync(LimitBy.TokenBucket("fast", 3, "3/m", "user") with { Durability = durability });
        ThrottleRequest[] requests = [.. Enumerable.Range(0, 2 * Keys).Select(i => new ThrottleRequest([("user", $"{i % Keys}")], 1 + (i / Keys)))];
        foreach (var throttle in Cluster.Everywhere())
        {
            var before = Cluster.Calls.ToBuckets;

            var decisions = await throttle.ReserveEachAsync(requests);

            // One permit of three, then two more: nobody else was there first.
            Assert.All(decisions.Take(Keys), decision => Assert.Equal((true, 2L), (decision.IsAllowed, decision.Remaining)));
            Assert.All(decisions.Skip(Keys), decision => Assert.Equal((true, 0L), (decision.IsAllowed, decision.Remaining)));
            Assert.InRange(Cluster.Calls.ToBuckets.Batches - before.Batches, 1, 4 * Cluster.Silos.Count);
            Assert.InRange(Cluster.Calls.ToBuckets.ToGrains - before.ToGrains, 0, Keys);
            await Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        }
    }

    [Fact]
    public async Task ReserveEach_ASiloIsLost_FailsNoBucketElsewhere()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 3,
            Rules = [LimitBy.TokenBucket("fast", 10, "10/m", "user") with { OnError = OnError.Deny, Durability = Durability.Memory }],
        });
        ThrottleRequest[] requests = [.. Enumerable.Range(0, Keys).Select(i => new ThrottleRequest([("user", $"{i}")]))];
        await cluster.Throttle.ReserveEachAsync(requests);
        var victim = cluster.Silos[2];
        var lost = await Task.WhenAll(Enumerable.Range(0, Keys).Select(async i => await cluster.SiloOfAsync("fast", $"{i}") == victim.SiloAddress));
        Assert.Contains(true, lost);
        Assert.Contains(false, lost);

        await cluster.KillAsync(victim);
        var after = await cluster.ThrottleOf(cluster.Silos[0]).ReserveEachAsync(requests);

        // What was lost with its silo has nothing left until it refills; the rest goes on.
        Assert.All(after, decision => Assert.Null(decision.Error));
        Assert.Equal(lost.Select(isLost => isLost ? 0L : 8L), after.Select(decision => decision.Remaining));
    }

    [Fact]
    public async Task ReserveEach_BucketsOnAnotherSilo_GetMostOfTheTimeout()
    {
        var watch = new PatienceWatch();
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Rules = [LimitBy.TokenBucket("fast", 10, "10/m", "user")],
            Services = services => services.AddSingleton<IOutgoingGrainCallFilter>(watch),
        });

        await cluster.OpenShardsAsync();

        await cluster.Throttle.ReserveEachAsync([.. Enumerable.Range(0, Keys).Select(i => new ThrottleRequest([("user", $"{i}")]))]);

        Assert.NotEmpty(watch.Seen);
        Assert.All(watch.Seen, patience => Assert.InRange(patience / Patience.OfCall, 0.85, 0.95));
    }

    /// <summary>Notes how long a silo lets other silos work on a batch.</summary>
    private sealed class PatienceWatch : IOutgoingGrainCallFilter
    {
        public ConcurrentBag<TimeSpan> Seen { get; } = [];

        public Task Invoke(IOutgoingGrainCallContext context)
        {
            if (context.Request.GetArgumentCount() > 1 && context.Request.GetArgument(0) is BatchWire)
            {
                Seen.Add((TimeSpan)context.Request.GetArgument(1)!);
            }

            return context.Invoke();
        }
    }
}
