using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>Idle activations in a cluster of several silos.</summary>
public sealed class IdleBucketTests
{
    private static readonly Rule Burst = LimitBy.TokenBucket("burst", 50, "1/s", "user");
    private static readonly Rule Daily = LimitBy.FixedWindow("daily", 1000, "1d", "user");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sweep_IdleBuckets_EndsThemAndKeepsTheirCounts(bool askDirectly)
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Burst, Daily], options => options.AskDirectly = askDirectly);
        await cluster.TakeAsync("full");
        await cluster.TakeAsync("refilling", 30);
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);

        // A key that comes only once leaves right after its answer.
        await cluster.TakeAsync("recent");
        await cluster.TakeAsync("recent");

        await cluster.SweepUntilAsync("burst/recent", "daily/recent");

        Assert.Equal(24, await cluster.TakeAsync("refilling"));
        Assert.Equal(999, (await cluster.Throttle.InspectAsync("daily", "full"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Sweep_FewActivations_EndsNone()
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Burst], options => options.FewActivations = 1);
        await cluster.TakeAsync("1");
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);

        cluster.Sweep();

        await cluster.CatchUpAsync(cluster.Bucket("burst", "1"));
        Assert.Equal(["burst/1"], await cluster.ActiveAsync());
    }

    [Fact]
    public async Task Sweep_ReservedPermitsCannotBeGivenBack_KeepsTheBucketUntilTheyAre()
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Daily]);
        for (var i = 0; i < 20; i++)
        {
            await cluster.TakeAsync("1");
        }

        var failed = 0;
        cluster.Storage.Break((_, grain) => $"{grain.Type}" == "throttle-token-bucket" && Interlocked.Increment(ref failed) > 0 ? StorageFault.FailsBefore : 0);
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        await Eventually.IsTrueAsync(() => failed > 0, "the exact state is to be written");
        await cluster.SweepUntilAsync("daily/1");

        await cluster.RepairStorageAsync("daily", "1");
        await cluster.AdvanceAsync(CrowdedCluster.RecheckTime);
        await Eventually.IsTrueAsync(() => cluster.Silos.All(silo => silo.Owned().Count == 0), "the bucket leaves");

        Assert.Equal(979, await cluster.TakeAsync("1"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [Trait("Category", "Exhaustive")]
    public async Task Sweep_StoreWithoutExpiry_EndsTheActivationAndStillDeletesTheRecord(bool isSiloStopped, bool isRuleRemoved)
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Daily], options => options.IsStoreSwept = false);
        var grain = cluster.Bucket("daily", "1").GetGrainId();
        await cluster.PlaceAsync(cluster.Silos[1], "daily", "1");
        await cluster.TakeAsync("1");
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        await cluster.SweepUntilAsync();

        await (isSiloStopped ? cluster.Host.StopSiloAsync(cluster.Silos[1]) : Task.CompletedTask);
        await cluster.Rules.ReplaceAsync([isRuleRemoved ? Burst : Daily]);
        Assert.True(cluster.Storage.Holds(grain));
        await cluster.WakeRowAsync(after: TimeSpan.FromDays(1) + TimeSpan.FromTicks(BucketStorage.ExpiryMarginTicks));
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);

        await Eventually.IsTrueAsync(
            () => !cluster.Storage.Holds(grain) && cluster.Silos.All(silo => silo.Owned().Count == 0),
            "record and row are gone");
    }

    [Fact]
    public async Task Sweep_ManySpentQuotas_LeavesRowsThatKeepThemFromBeingShed()
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Daily]);
        await cluster.PlaceAsync(cluster.Silos[1], "daily", "1");
        await cluster.TakeAsync("1", 1000);
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);

        await cluster.SweepUntilAsync();

        Assert.Equal(0, cluster.Silos[1].Owned().LastRemainingOf("daily", "1"));
        Assert.Equal(-1, await cluster.TakeAsync("1"));
    }

    [Fact]
    public async Task Erase_RowsOfAStoredBucketOnBothSilos_DropsBoth()
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Daily], options => options.IsStoreSwept = false);
        await cluster.TakeAsync("1");
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        await cluster.SweepUntilAsync();

        // The other silo keeps such a row if it has had the bucket earlier.
        var (table, row) = (cluster.Silos.Single(silo => silo.Owned().Count == 0).Owned().TableOf("daily"), new StoredRow(999, long.MaxValue, true));
        Assert.True(table.Share.TryAdd(row, BucketRoom.OfActivation) && table.Entries.TryAdd("1", row));

        await cluster.Silos[0].ServiceProvider.GetRequiredService<IErasure>().EraseAsync(new(cluster.Rules.Current, "1", null), [], false, default);

        Assert.All(cluster.Silos, silo => Assert.Empty(silo.Owned().GrainKeys));
        Assert.Equal(999, await cluster.TakeAsync("1"));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 49)]
    public async Task Acquire_RowFromBeforeTheRuleMovedToMemory_HidesNoLoss(bool isSiloLost, long remaining)
    {
        await using var cluster = await CrowdedCluster.StartAsync(1, [Burst with { OnError = OnError.Deny }]);
        var (table, row) = (cluster.Silos[0].Owned().TableOf("burst"), new StoredRow(0, long.MaxValue, needsGrain: false));
        Assert.True(table.Share.TryAdd(row, BucketRoom.OfActivation) && table.Entries.TryAdd("1", row));

        if (isSiloLost)
        {
            cluster.Silos[0].ServiceProvider.GetRequiredService<ClusterLosses>().Learn(TimeSpan.FromSeconds(2));
        }

        Assert.Equal(remaining, await cluster.TakeAsync("1"));
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Sweep_BucketsThatWereHandedOver_EndWithoutACall()
    {
        await using var cluster = await CrowdedCluster.StartAsync(2, [Burst, Daily]);
        await cluster.PlaceAsync(cluster.Silos[1], "burst", "1");
        await cluster.PlaceAsync(cluster.Silos[1], "daily", "1");
        await cluster.TakeAsync("1");

        await cluster.Host.StopSiloAsync(cluster.Silos[1]);

        // The row of the quota ends after one such age, and the sweep keeps it for another.
        await cluster.AdvanceAsync(TimeSpan.FromTicks(2 * OwnedBucket.CollectionAge));
        await Eventually.IsTrueAsync(() => cluster.Silos[0].Owned().Count == 0, "both buckets leave");
        Assert.Equal(999, (await cluster.Throttle.InspectAsync("daily", "1"))!.Value.Limiter.Remaining);
    }
}
