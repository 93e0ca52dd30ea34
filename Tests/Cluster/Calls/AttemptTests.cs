using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Requests that are answered on the caller's thread, whatever the number of their rules.</summary>
public sealed class AttemptTests
{
    private static readonly ThrottleRequest Request = new([("user", "1")]);
    private static readonly Rule[] Rules =
    [
        LimitBy.TokenBucket("tight", 3, "3/m", "user"),
        LimitBy.TokenBucket("wide", 10, "10/m", "user"),
        LimitBy.TokenBucket("watched", 1, "1/m", "user") with { Mode = RuleMode.Shadow },
    ];

    [Fact]
    public async Task AttemptAcquire_UnderSeveralRulesOfItsSilo_TakesFromAllOrNone()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = Rules });
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        await using var limiter = new ThrottlePartitionedRateLimiter<ThrottleRequest>(throttle, request => request);
        await throttle.AcquireAsync(Request);
        await Eventually.IsTrueAsync(() => limiter.AttemptAcquire(Request).IsAcquired, "the silo owns the buckets");

        Assert.True(limiter.AttemptAcquire(Request).IsAcquired);
        Assert.True(throttle.TryReserve(Request, out var refused));

        Assert.Equal((false, "tight"), (refused.IsAllowed, refused.Rule?.Id));
        Assert.Equal(7, (await throttle.InspectAsync("wide", "1"))?.Limiter.Remaining);
        Assert.True(limiter.AttemptAcquire(new([("ip", "no rule has this")])).IsAcquired);
        Assert.False(cluster.Throttle.TryReserve(Request, out _));
    }

    [Fact]
    public async Task TryReserve_WhileTheGrainExtendsItsActivation_IsAnswered()
    {
        // Each permit needs a minute to refill, so each one has the grain stay for longer.
        const int Capacity = 50_000;
        var rule = LimitBy.TokenBucket("slow", Capacity, "1/m", "user") with { Durability = Durability.Memory };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [rule] });
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        await throttle.AcquireAsync(Request);
        await Eventually.IsTrueAsync(() => throttle.TryReserve(Request, out _), "the silo owns the bucket");

        var answers = Enumerable.Range(0, Capacity).Select(_ => throttle.TryReserve(Request, out var decision) ? decision.IsAllowed : (bool?)null).ToList();

        Assert.Equal((Capacity - 2, 2), (answers.Count(isAllowed => isAllowed == true), answers.Count(isAllowed => isAllowed == false)));
    }

    [Fact]
    public void TryReserve_UnderSeveralRulesInOneProcess_Answers()
    {
        using var throttle = new LocalThrottle(Rules);

        Assert.True(throttle.TryReserve(Request, out var decision));

        Assert.Equal((3, 2L), (decision.Rules.Count, decision.Remaining));
        Assert.True(throttle.TryReserve(Request with { Rule = "watched" }, out var watched));
        Assert.Equal("allowed, no enforced rule matches", watched.ToString());
    }
}
