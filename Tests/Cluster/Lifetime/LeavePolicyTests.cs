using Throttle.Grains.Buckets;

namespace Throttle.Tests.Cluster.Lifetime;

public sealed class LeavePolicyTests
{
    [Theory]
    [InlineData("Idle", "Awaited", "Stay")]
    [InlineData("Idle", "Reserved", "Stay")]
    [InlineData("Idle", "Full, AcrossRegions", "Stay")]
    [InlineData("Idle", "WithLedger", "Stay")]
    [InlineData("Idle", "Full, Planned", "Snapshot")]
    [InlineData("Idle", "Stored, Full, Planned", "Stay")]
    [InlineData("Idle", "Stored, Full, Planned, Overcrowded", "Drop")]
    [InlineData("Idle", "Full", "Drop")]
    [InlineData("Idle", "Stored, Spent", "Stay")]
    [InlineData("Idle", "Stored, Spent, Overcrowded", "StoredRow")]
    [InlineData("Idle", "Stored, Unflushed", "Stay")]
    [InlineData("Idle", "Stored", "Drop")]
    [InlineData("Idle", "Stored, Marked", "StoredRow")]
    [InlineData("Idle", "None", "Snapshot")]
    [InlineData("Room", "None", "Stay")]
    [InlineData("Room", "Stored, Durable, Spent, Roomless", "Drop")]
    [InlineData("Collected", "Stored, Marked", "Drop")]
    [InlineData("Evicted", "Stored", "Snapshot")]
    [InlineData("Evicted", "Stored, Full", "Drop")]
    [InlineData("Evicted", "Stored, Full, Unflushed", "Snapshot")]
    [InlineData("Fault", "None", "Drop")]
    public void Decide_BucketInAnOpenShard_FollowsTheManual(string reason, string traits, string expected)
    {
        var all = Enum.Parse<BucketTraits>(traits) | BucketTraits.Loaded | BucketTraits.InOpenShard;

        Assert.Equal(expected, LeavePolicy.Decide(Enum.Parse<LeaveReason>(reason), all).ToString());
    }

    [Fact]
    public void Decide_UsedBucketInMemory_IsDroppedOnlyAfterAFault()
    {
        var used = Enumerable.Range(0, 2 * (int)Enum.GetValues<BucketTraits>().Max())
            .Select(bits => (BucketTraits)bits)
            .Where(traits => (traits & (BucketTraits.Loaded | BucketTraits.Full | BucketTraits.Stored)) == BucketTraits.Loaded);

        var dropping = Enum.GetValues<LeaveReason>()
            .Where(reason => used.Any(traits => LeavePolicy.Decide(reason, traits) is Departure.Drop or Departure.StoredRow));

        Assert.Equal([LeaveReason.Fault], dropping);
    }
}
