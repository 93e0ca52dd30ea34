using Throttle.Core.Buckets;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class EntryFormatTests
{
    [Theory]
    [InlineData(0, Ticks.Never)]
    [InlineData(0, Ticks.MaxInstant + Ticks.PerDay)]
    [InlineData(1, Ticks.Never)]
    [InlineData(Ticks.MaxInstant, Ticks.Never)]
    public void Request_Stored_KeepsItsExpiryAndTheInstantOfItsExtraCharge(long extraAt, long expiresAt)
    {
        var request = new RequestEntry(Guid.AllBitsSet, 9) { Grant = new(6, 0, expiresAt), ExtraAt = extraAt };

        var read = (RequestEntry)Assert.Single(BucketFormat.ReadPage(BucketFormat.WritePage([request])));

        Assert.Equal((request.Grant, extraAt), (read.Grant, read.ExtraAt));
    }
}
