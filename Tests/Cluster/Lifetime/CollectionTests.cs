using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>Grains are collected when their bucket equals a new one, and not before.</summary>
[Trait("Category", "Exhaustive")]
public sealed class CollectionTests : IAsyncLifetime
{
    private static readonly Rule[] Rules =
    [
        LimitBy.TokenBucket("short", 10, "10/h", "user") with { Durability = Durability.Memory },
        LimitBy.TokenBucket("long", 10, "1/d", "user") with { Durability = Durability.Memory },
        LimitBy.TokenBucket("kept", 10, "10/h", "user") with { Durability = Durability.Persisted },
    ];

    private ThrottleCluster? _cluster;

    private ThrottleCluster Cluster => _cluster!;

    // Whether a grain is kept is looked up on the real clock. On one that is a day behind it, what is kept for an hour no longer is, and what is kept for days is.
    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(
        new() { Rules = Rules, Start = TimeProvider.System.GetUtcNow() - TimeSpan.FromDays(1) });

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    [Fact]
    public async Task Collect_OwesNothingAnyMore_IsGone_AndStartsFull()
    {
        await Cluster.Throttle.AcquireAsync([("user", "1")], 4);
        await Cluster.AdvanceAsync(TimeSpan.FromHours(2));

        // One that still has a call to end is passed over.
        await Eventually.IsTrueAsync(
            async () =>
            {
                await CollectAsync();
                return !Lives("short") && !Lives("kept");
            },
            "buckets that are as new are collected");
        Assert.False(Cluster.Storage.Holds(Cluster.Bucket("kept", "1").GetGrainId()));
        Assert.Equal([9L, 5L, 9L], (await Cluster.Throttle.AcquireAsync([("user", "1")])).Rules.Select(r => r.Limiter.Remaining));
    }

    [Fact]
    public async Task Collect_StillOwes_StaysAndKeepsWhatItHolds()
    {
        await Cluster.Throttle.AcquireAsync([("user", "1")], 4);

        await CollectAsync();

        Assert.True(Lives("long"));
        Assert.Equal(5, (await Cluster.Throttle.AcquireAsync([("user", "1")])).Rules.Single(r => r.Rule.Id == "long").Limiter.Remaining);
    }

    [Fact]
    public async Task Deactivated_StillOwes_KeepsWhatItHolds()
    {
        await Cluster.Throttle.AcquireAsync([("user", "1")], 4);

        foreach (var rule in Rules)
        {
            await Cluster.Host.DeactivateAsync(Cluster.Bucket(rule.Id, "1"));
        }

        var after = await Cluster.Throttle.AcquireAsync([("user", "1")]);
        Assert.Equal(5, after.Rules.Single(r => r.Rule.Id == "kept").Limiter.Remaining);
    }

    [Fact]
    public async Task Collect_AskedWithoutMessages_StaysForWhatItOwes()
    {
        // Two days behind: what owes one permit is collected, and what owes five is not.
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { Silos = 1, Rules = [Rules[1]], Start = TimeProvider.System.GetUtcNow() - TimeSpan.FromDays(2) });
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        await throttle.AcquireAsync([("user", "one")]);
        await throttle.AcquireAsync([("user", "five")]);
        var messages = cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync));
        for (var i = 0; i < 4; i++)
        {
            await throttle.AcquireAsync([("user", "five")]);
            await cluster.CatchUpAsync(cluster.Bucket("long", "five"));
        }

        Assert.Equal(messages, cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync)));
        await Eventually.IsTrueAsync(
            async () =>
            {
                await cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
                return !cluster.Host.TryGetGrainContext(cluster.Bucket("long", "one").GetGrainId(), out _);
            },
            "the bucket that owes one permit is collected");
        Assert.True(cluster.Host.TryGetGrainContext(cluster.Bucket("long", "five").GetGrainId(), out _));
        Assert.Equal(4, (await throttle.AcquireAsync([("user", "five")])).Remaining);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Collect_IdleQuota_LeavesMemoryIfItsRecordExpiresWithoutIt(bool isSwept)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Rules[0], Rules[1] with { Durability = Durability.Persisted }],
            Start = TimeProvider.System.GetUtcNow() - TimeSpan.FromDays(1),
            Buckets = options => options.IsStoreSwept = isSwept,
        });
        await cluster.Throttle.AcquireAsync([("user", "1")], 2);
        await cluster.Throttle.AcquireAsync([("user", "1")], 2);

        await Eventually.IsTrueAsync(
            async () =>
            {
                await cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
                return await cluster.SiloOfAsync(isSwept ? "long" : "short", "1") is null;
            },
            "the idle bucket is collected");

        Assert.Equal(isSwept, await cluster.SiloOfAsync("long", "1") is null);
        Assert.Equal(6, (await cluster.Throttle.InspectAsync("long", "1"))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(6)]
    public async Task Collect_QuotaWithTooFewPermitsForItsRequests_Stays(long cost)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Rules[1] with { Durability = Durability.Persisted }],
            Start = TimeProvider.System.GetUtcNow() - TimeSpan.FromMinutes(20),
            Buckets = options => options.IsStoreSwept = true,
        });
        await cluster.TakeAsync("spent", cost);
        await cluster.TakeAsync("other");

        await Eventually.IsTrueAsync(
            async () =>
            {
                await cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
                return await cluster.SiloOfAsync("long", "other") is null;
            },
            "the other bucket is collected");

        var (table, now) = (cluster.Silos[0].Owned().TableOf("long"), cluster.Silos[0].Owned().Clock.Now);
        Assert.Equal(0, table.Drop("spent", Assert.Single(table.Buckets).Value, now, isUrgent: false));
        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
        Assert.Equal(-1, await cluster.TakeAsync("spent", cost));
    }

    private Task CollectAsync() => Cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);

    private bool Lives(string rule) => Cluster.Host.TryGetGrainContext(Cluster.Bucket(rule, "1").GetGrainId(), out _);
}
