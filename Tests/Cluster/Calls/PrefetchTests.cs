using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Clients that take permits ahead from a bucket that they ask often.</summary>
public sealed class PrefetchTests
{
    private const int CallsToPrefetch = 20;

    private static readonly Rule Hot = LimitBy.TokenBucket("hot", 1_000, "1000/s", "user") with { OnError = OnError.Deny };

    private static readonly Rule[] Rules =
    [
        Hot,
        LimitBy.LeakyBucket("hot", 500, "2000/s", "user") with { OnError = OnError.Deny },
        LimitBy.FixedWindow("hot", 300, "200ms", "user") with { OnError = OnError.Deny },
        LimitBy.SlidingWindow("hot", 400, "500ms", "user") with { OnError = OnError.Deny, Prefetch = new(100) },
    ];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Acquire_HotKeyBeyondItsLimit_AdmitsWhatOneBucketWould(int rule)
    {
        await using var cluster = await StartAsync(Rules[rule]);
        var watch = new Watch(cluster, Rules[rule]);

        await watch.AskAsync(rounds: 150, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        Assert.InRange(watch.Admitted, watch.Allowed * 3 / 4, watch.Allowed);
    }

    [Fact]
    public async Task Acquire_HotKeyWithinItsLimit_IsAlwaysAllowedAndNeedsFewMessages()
    {
        await using var cluster = await StartAsync(Hot);
        var watch = new Watch(cluster, Hot) { Callers = 1 };

        await watch.AskAsync(rounds: 300, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        Assert.Equal(watch.Asked, watch.Admitted);
        Assert.InRange(cluster.Calls.ToBuckets.ToGrains + cluster.Calls.AnsweredInBatches, 1, watch.Asked / 3);
    }

    [Fact]
    public async Task Acquire_HotKeyBeyondItsLimitAndPrefetchOff_AsksTheBucketEachTime()
    {
        var rule = Hot with { Prefetch = Prefetch.Off };
        await using var cluster = await StartAsync(rule);
        var watch = new Watch(cluster, rule);

        await watch.AskAsync(rounds: 40, cluster.Throttle);

        Assert.Equal(watch.Asked, cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync)) + cluster.Calls.AnsweredInBatches);
    }

    [Fact]
    public async Task AttemptAcquire_OfACluster_IsAnsweredFromPermitsTakenAhead()
    {
        await using var cluster = await StartAsync(Hot with { Prefetch = new(200) });
        using var limiter = new ThrottleRateLimiter(cluster.Client.ServiceProvider.GetRequiredService<IThrottle>(), "hot", "1");

        Assert.False(limiter.AttemptAcquire().IsAcquired);
        await Eventually.IsTrueAsync(() => limiter.AttemptAcquire().IsAcquired, "permits were taken ahead");

        Assert.All(Enumerable.Range(0, 90), _ => Assert.True(limiter.AttemptAcquire().IsAcquired));
        Assert.Equal(0, cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync)));
    }

    [Fact]
    public async Task Kill_OfTheOwnerWhileClientsHoldPermits_AdmitsWhatOneBucketWould()
    {
        await using var cluster = await StartAsync(Hot, silos: 3);
        var watch = new Watch(cluster, Hot);
        await watch.AskAsync(rounds: 40, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        await cluster.KillAsync(cluster.Silos[0]);
        var before = (watch.Asked, watch.Admitted, watch.Allowed, Sent: cluster.Calls.ToBuckets.ToGrains + cluster.Calls.AnsweredInBatches);
        await watch.AskAsync(rounds: 100, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        Assert.InRange(watch.Admitted - before.Admitted, (watch.Allowed - before.Allowed) / 2, watch.Allowed);
        Assert.InRange(cluster.Calls.ToBuckets.ToGrains + cluster.Calls.AnsweredInBatches - before.Sent, 1, (watch.Asked - before.Asked) / 2);
    }

    [Fact]
    public async Task Stop_OfTheOwnerWhileClientsHoldPermits_AdmitsWhatOneBucketWould()
    {
        await using var cluster = await StartAsync(Hot, silos: 3);
        var watch = new Watch(cluster, Hot);
        await watch.AskAsync(rounds: 40, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        await cluster.Host.StopSiloAsync(cluster.Silos[0]);
        var before = (watch.Asked, watch.Admitted, watch.Allowed, Sent: cluster.Calls.ToBuckets.ToGrains + cluster.Calls.AnsweredInBatches);
        await watch.AskAsync(rounds: 100, cluster.Throttle, cluster.ThrottleOf(cluster.Silos[1]));

        Assert.InRange(watch.Admitted - before.Admitted, (watch.Allowed - before.Allowed) / 2, watch.Allowed);
        Assert.InRange(cluster.Calls.ToBuckets.ToGrains + cluster.Calls.AnsweredInBatches - before.Sent, 1, (watch.Asked - before.Asked) / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Move_WhileAClientHoldsPermits_TakesThemBackOnTheNewSilo(bool stops)
    {
        await using var cluster = await StartAsync(LimitBy.FixedWindow("hot", 1_000, "5s", "user") with { Prefetch = new(100) });
        var before = await PrefetchAsync(cluster);

        await (stops ? cluster.Host.StopSiloAsync(cluster.Silos[0]) : cluster.MoveShardAsync(cluster.Silos[1], "hot", "1"));
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(150));

        await Eventually.IsTrueAsync(async () => await ReadRemainingAsync(cluster) > before, "the idle client has returned its permits");
        Assert.Equal(1_000 - CallsToPrefetch, await ReadRemainingAsync(cluster));
    }

    [Fact]
    public async Task Move_WhileAClientHoldsPermits_KeepsTheLevel()
    {
        await using var cluster = await StartAsync(Hot with { Prefetch = new(100) });
        var before = await PrefetchAsync(cluster);

        await cluster.MoveShardAsync(cluster.Silos[1], "hot", "1");

        Assert.Equal(before, await ReadRemainingAsync(cluster));
    }

    /// <summary>Lets the client take permits ahead, and returns what the bucket has left.</summary>
    private static async Task<long> PrefetchAsync(ThrottleCluster cluster)
    {
        for (var call = 0; call < CallsToPrefetch; call++)
        {
            await cluster.Throttle.AcquireAsync([("user", "1")]);
        }

        await Eventually.IsTrueAsync(async () => await ReadRemainingAsync(cluster) <= 900, "permits were taken ahead");
        await cluster.SettleAsync();
        return await ReadRemainingAsync(cluster);
    }

    private static async Task<long> ReadRemainingAsync(ThrottleCluster cluster) =>
        (await cluster.Throttle.InspectAsync("hot", "1"))!.Value.Limiter.Remaining;

    /// <summary>Starts a cluster in which the bucket of user 1 lives on the first silo.</summary>
    private static async Task<ThrottleCluster> StartAsync(Rule rule, short silos = 2)
    {
        var cluster = await ThrottleCluster.StartAsync(new() { Silos = silos, Rules = [rule] });
        await cluster.PlaceAsync(cluster.Silos[0], rule.Id, "1");
        return cluster;
    }

    /// <summary>Calls for one key, and a bucket that sees each admitted call at its instant. It must allow every one of them.</summary>
    private sealed class Watch(ThrottleCluster cluster, Rule rule)
    {
        private readonly long _start = cluster.Time.GetTimestamp();
        private readonly Bucket _witness = Bucket.Create(rule.Limit, cluster.Time.GetTimestamp());

        /// <summary>The calls that each throttle gets at the same instant.</summary>
        public int Callers { get; init; } = 40;

        public int Asked { get; private set; }

        public long Admitted { get; private set; }

        /// <summary>The permits that the bucket would have granted until now if it had never been empty-handed.</summary>
        public long Allowed => Admitted + _witness.Peek(0, cluster.Time.GetTimestamp()).Remaining;

        public async Task AskAsync(int rounds, params IThrottle[] throttles)
        {
            for (var round = 0; round < rounds; round++)
            {
                var calls = throttles.SelectMany(t => Enumerable.Range(0, Callers).Select(_ => t.AcquireAsync([("user", "1")]).AsTask())).ToArray();
                var admitted = (await Task.WhenAll(calls)).Count(decision => decision.IsAllowed);
                var now = cluster.Time.GetTimestamp();
                for (var i = 0; i < admitted; i++)
                {
                    var seen = _witness.Acquire(1, now);
                    Assert.True(seen.IsAllowed, $"{admitted} were admitted after {Durations.Format(now - _start)}, but {i} are allowed: {seen}");
                }

                (Asked, Admitted) = (Asked + calls.Length, Admitted + admitted);
                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(1 + (round % 5)));
            }
        }
    }
}
