using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>Silos that stop as they should: nothing is lost, nothing is granted twice.</summary>
public sealed class StopTests
{
    private static readonly ThrottleRequest Patient = new([("user", "1")], 1, TimeSpan.FromMinutes(10));

    private static readonly Rule[] EachKind =
    [
        LimitBy.TokenBucket("token", 50, "50/m", "user"),
        LimitBy.LeakyBucket("leaky", 50, "50/m", "user"),
        LimitBy.Gcra("gcra", "50/m", 50, "user"),
        LimitBy.FixedWindow("window", 50, "1m", "user"),
        LimitBy.SlidingWindow("sliding", 50, "1m", "user"),
        LimitBy.SlidingLog("log", 50, "1m", "user"),
        LimitBy.TokenBucket("kept", 50, "50/d", "user"),
        LimitBy.SlidingLog("kept-log", 50, "1d", "user"),
    ];

    [Fact]
    public async Task Stop_OfTheOwner_HandsOverWhatIsLeft()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = EachKind });
        var stopping = cluster.Silos[1];
        foreach (var rule in EachKind)
        {
            await cluster.PlaceAsync(stopping, rule.Id, "1");
        }

        await cluster.Throttle.AcquireAsync([("user", "1")], 20);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        var before = await cluster.Throttle.PeekAsync(new([("user", "1")], 0));
        await cluster.Host.StopSiloAsync(stopping);

        var after = await cluster.Throttle.PeekAsync(new([("user", "1")], 0));
        Assert.Equal(EachKind.Length, after.Rules.Count());
        Assert.Equal(before.Rules.Select(Show), after.Rules.Select(Show));
        Assert.NotEqual(stopping.SiloAddress, await cluster.SiloOfAsync("token", "1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stops_ThatOverlap_KeepEveryBucket(bool isTheFirstUnderWay)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 3, Rules = [EachKind[0]] });
        var (stays, first, second) = (cluster.Silos[0], cluster.Silos[1], cluster.Silos[2]);
        var users = Enumerable.Range(0, 2_000).Select(user => $"{user}").ToArray();
        await Task.WhenAll(users.Select(user => cluster.ThrottleOf(stays).AcquireAsync([("user", user)], 20).AsTask()));

        var stopping = cluster.Host.StopSiloAsync(first);
        var members = first.ServiceProvider.GetRequiredService<IClusterMembershipService>();
        await Eventually.IsTrueAsync(() => !isTheFirstUnderWay || members.CurrentSnapshot.GetSiloStatus(first.SiloAddress) != SiloStatus.Active, "the first silo stops");
        await Task.WhenAll(stopping, cluster.Host.StopSiloAsync(second));

        var left = await Task.WhenAll(users.Append("new").Select(user => cluster.ThrottleOf(stays).PeekAsync(new([("user", user)], 0)).AsTask()));
        Assert.Equal([(30, 2_000), (50, 1)], left.CountBy(decision => decision.Rules.Single().Limiter.Remaining).Select(pair => ((int)pair.Key, pair.Value)));
    }

    [Fact]
    public async Task Stop_WhoseBucketNobodyConfirms_CountsAsALoss()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = [EachKind[0] with { OnError = OnError.Deny }] });
        var (stays, stopping) = (cluster.Silos[0], cluster.Silos[1]);
        var handOver = stopping.ServiceProvider.GetRequiredService<HandOver>();
        handOver.CountLeaving();
        handOver.CountPacked();

        await cluster.Host.StopSiloAsync(stopping);

        await Eventually.IsTrueAsync(() => stays.ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss > 0, "the loss is known");
        Assert.False((await cluster.ThrottleOf(stays).AcquireAsync([("user", "dropped")])).IsAllowed);
    }

    [Fact]
    public async Task Stop_OfTheOwner_HandsOverReservationsAndLeases()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 2,
            Rules = [LimitBy.Spacing("pace", "10s", 5, "user"), LimitBy.Concurrency("jobs", 2, "1m", "job")],
        });
        var stopping = cluster.Silos[1];
        await cluster.PlaceAsync(stopping, "pace", "1");
        await cluster.PlaceAsync(stopping, "jobs", "1");
        await cluster.Throttle.ReserveAsync(Patient);
        var reserved = await cluster.Throttle.ReserveAsync(Patient);
        var held = await cluster.Throttle.AcquireAsync([("job", "1")]);

        await cluster.Host.StopSiloAsync(stopping);

        Assert.Equal(TimeSpan.FromSeconds(10), reserved.Delay);
        Assert.Equal(TimeSpan.FromSeconds(20), (await cluster.Throttle.ReserveAsync(Patient)).Delay);
        Assert.True(await cluster.Throttle.ReturnAsync(reserved));
        Assert.Equal(TimeSpan.FromSeconds(10), (await cluster.Throttle.ReserveAsync(Patient)).Delay);
        Assert.Equal(1, (await cluster.Throttle.InspectAsync("jobs", "1"))!.Value.Limiter.Remaining);
        Assert.Equal(cluster.Time.GetUtcNow().AddMinutes(1), await cluster.Throttle.RenewLeaseAsync(held.Lease!));
        Assert.True(await cluster.Throttle.EndLeaseAsync(held.Lease!));
        Assert.Equal(2, (await cluster.Throttle.InspectAsync("jobs", "1"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Stop_NobodyWasLost_NewBucketsStartFull()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 3, Rules = EachKind });
        await cluster.Throttle.AcquireAsync([("user", "1")], 20);

        await cluster.Host.StopSiloAsync(cluster.Silos[2]);
        await cluster.Host.StartAdditionalSiloAsync();
        await cluster.Host.StopSiloAsync(cluster.Silos[1]);

        var decision = await cluster.Throttle.AcquireAsync([("user", "new")]);
        Assert.All(decision.Rules, r => Assert.Equal((r.Rule.Id, 49L), (r.Rule.Id, r.Limiter.Remaining)));
    }

    [Fact]
    public async Task Stop_UnderLoad_AdmitsExactlyTheLimit()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 3,
            Rules =
            [
                LimitBy.TokenBucket("fast", 500, "500/m", "user") with { OnError = OnError.Deny },
                LimitBy.TokenBucket("slow", 500, "500/d", "user") with { OnError = OnError.Deny },
            ],
        });
        await using var load = new Load([cluster.Throttle, cluster.ThrottleOf(cluster.Silos[0])], users: 10);
        await load.AnsweredMoreAsync(300);

        await cluster.Host.StopSiloAsync(cluster.Silos[2]);
        await load.AnsweredMoreAsync(300);
        await cluster.Host.StopSiloAsync(cluster.Silos[1]);
        await load.AnsweredMoreAsync(300);

        var admitted = await load.StopAsync();
        for (var user = 0; user < admitted.Length; user++)
        {
            while ((await cluster.Throttle.AcquireAsync([("user", $"{user}")])).IsAllowed)
            {
                admitted[user]++;
            }
        }

        // A call that was under way at the stop may have got no answer for what it took.
        Assert.All(admitted, a => Assert.InRange(a, 490, 500));
    }

    [Fact]
    public async Task Stop_OneAfterTheOther_OfAllSilos_ResetsNothing()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = EachKind });
        await Task.WhenAll(Enumerable.Range(0, 30).Select(u => cluster.Throttle.AcquireAsync([("user", $"{u}")], 50).AsTask()));

        foreach (var silo in cluster.Silos.ToArray())
        {
            await cluster.Host.StartAdditionalSiloAsync();
            await cluster.Host.StopSiloAsync(silo);
        }

        var decisions = await Task.WhenAll(Enumerable.Range(0, 30).Select(u => cluster.Throttle.AcquireAsync([("user", $"{u}")]).AsTask()));
        Assert.All(decisions, d => Assert.All(d.Rules, r => Assert.Equal((r.Rule.Id, 0L), (r.Rule.Id, r.Limiter.Remaining))));
    }

    private static string Show(RuleDecision rule) => $"{rule.Rule.Id}: {rule.Limiter.Remaining} of {rule.Limiter.Limit}, new in {rule.ResetAfter}";
}
