using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation;

public sealed class BoundTests
{
    private const long Second = TimeSpan.TicksPerSecond;

    [Theory]
    [InlineData(12, true)]
    [InlineData(13, false)]
    public void Check_CapacityAndTwoSecondsOfRefill_AllowsNoPermitMore(long permits, bool isKept)
    {
        var rule = LimitBy.TokenBucket("api", capacity: 10, refill: "1/s", "user");

        var excess = new Bound(rule, new(new(seed: 1), new([rule]))).Check("ada", [new(0, Second, 10), new(Second, 2 * Second, permits - 10)]);

        Assert.Equal(isKept, excess is null);
    }

    [Theory]
    [InlineData(new long[] { 14, 3, 17 }, 17 + 11)]
    [InlineData(new long[] { 14, 3, 5 }, 14 + 2)]
    [InlineData(new long[] { 17, 1, 17 }, 17 + 16)]
    [InlineData(new long[] { 3, 14, 17 }, 17)]
    [InlineData(new long[] { 3, 17, 14 }, 17)]
    public void Check_CapacityChanges_AllowsOnlyARegrowthOnTop(long[] capacities, long most)
    {
        var rules = Array.ConvertAll(capacities, capacity => LimitBy.TokenBucket("api", capacity, refill: "1/s", "user"));
        var cluster = new Cluster(new(seed: 1), new([rules[0]]));

        // Each silo hears of each edit. The edits still count once.
        foreach (var silo in new[] { cluster.Start("silo-1"), cluster.Start("silo-2") })
        {
            rules.Index().ToList().ForEach(edit => cluster.Limits.Add(silo, new([edit.Item], version: edit.Index)));
        }

        var bound = new Bound(rules[0], cluster);

        Assert.Equal((true, false), (bound.Check("ada", [new(0, 0, most)]) is null, bound.Check("ada", [new(0, 0, most + 1)]) is null));
    }

    [Fact]
    public void Check_PermitsThatMayHaveBeenGrantedEarlier_DoNotCount()
    {
        var rule = LimitBy.TokenBucket("api", capacity: 10, refill: "1/s", "user");

        // The second answer took four seconds. Its permits may be as old.
        Assert.Null(new Bound(rule, new(new(seed: 1), new([rule]))).Check("ada", [new(0, 0, 10), new(0, 4 * Second, 4), new(4 * Second, 4 * Second, 0)]));
    }

    [Theory]
    [InlineData(Durability.Memory, "ada", 2, true, 10, true)]
    [InlineData(Durability.Memory, "ada", 2, true, 11, false)]
    [InlineData(Durability.Memory, "ada", 2, false, 10, false)]
    [InlineData(Durability.Memory, "ada", 0, true, 10, false)]
    [InlineData(Durability.Memory, "ada", 5, true, 10, false)]
    [InlineData(Durability.Memory, "bob", 2, true, 10, false)]
    [InlineData(Durability.Persisted, "ada", 2, true, 10, false)]
    public void Check_AfterACrash_AllowsOnlyTheReservationsOfThatBucketOnTop(
        Durability durability, string crashedKey, long crashedAtSeconds, bool hasWaited, long laterPermits, bool isKept)
    {
        var rule = LimitBy.TokenBucket("api", capacity: 10, refill: "1/m", "user") with { Durability = durability };
        var cluster = new Cluster(new(seed: 1), new([rule]));
        cluster.CrashedBuckets.Add((BucketGrainKey.Of("api", crashedKey), crashedAtSeconds * Second));

        var excess = new Bound(rule, cluster).Check(
            "ada", [new(Second, 4 * Second, 3) { MayHaveWaited = hasWaited }, new(4 * Second, 4 * Second, laterPermits)]);

        Assert.Equal(isKept, excess is null);
    }
}
