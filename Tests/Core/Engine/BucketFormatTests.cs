using System.Security.Cryptography;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class BucketFormatTests
{
    /// <summary>Storage holds these bytes. If they change, the new form needs a new format, and the old one must stay readable.</summary>
    [Fact]
    public void Save_WithAHoldAReceiptAndRestingLimits_GivesTheBytesOfFormat2()
    {
        const long Now = 1_000 * Ticks.PerDay;
        var bucket = Bucket.Create(new CreditsSpec(100, 80), Now);
        bucket.Run(new AcquireOnceOp(new(new(1, 0, 0, new byte[8]), 2, 3, 4 * Ticks.PerSecond, true) { Call = 5, IsHold = true, Secret = Guid.AllBitsSet }, 60), Now + 1);
        bucket.Run(new CreditOp(70, "order") { Call = 8 }, Now + 2);
        bucket = LimitChange.Apply(bucket, new FixedWindowSpec(1_000, Ticks.PerDay), OnChange.CarryOver, Now + 3);
        bucket.Acquire(9, Now + 4);
        bucket = LimitChange.Apply(bucket, new FixedWindowSpec(50, Ticks.PerSecond), OnChange.CarryOver, Now + 5);
        bucket.Acquire(11, Now + 6);

        var saved = bucket.Save();

        Assert.Equal(saved, Bucket.Restore(bucket.Spec, saved).Save());
        Assert.Equal("C73146200BFC9080896A8C38", Convert.ToHexString(SHA256.HashData(saved), 0, 12));
    }
}
