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
