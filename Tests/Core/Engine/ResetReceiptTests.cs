using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Core.Engine;

public sealed class ResetReceiptTests
{
    [Fact]
    public void Reset_RepeatedAfterAChangeThatResets_LeavesTheNewUse()
    {
        var now = new DateTime(2026, 1, 10, 0, 0, 0, DateTimeKind.Utc).Ticks;
        var month = new FixedWindowSpec(1_000, 0, CalendarUnit.Month);
        var bucket = Bucket.Create(month, now);
        bucket.Run(new ResetOnceOp("once"), now);
        bucket = LimitChange.Apply(bucket, month with { Limit = 3_000 }, OnChange.Reset, now);
        bucket.Acquire(100, now);

        bucket.Run(new ResetOnceOp("once"), now);

        Assert.Equal(2_900, bucket.Peek(0, now).Remaining);
    }
}
