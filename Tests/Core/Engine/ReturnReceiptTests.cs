using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class ReturnReceiptTests
{
    private const long Now = 1_000 * Ticks.PerDay;

    [Theory]
    [InlineData(0)]
    [InlineData(Limits.MaxCreditIds)]
    public void Return_RepeatedBesideOtherRefunds_CountsOnce(int refunds)
    {
        var bucket = Bucket.Create(LimitBy.Credits("wallet", 100_000, 100_000, "user").Limit, Now);
        bucket.Acquire(50_000, Now);
        var refund = new RefundOp(new(1, Now), Guid.Empty, Call: 1);
        for (var i = 0; i < refunds; i++)
        {
            bucket.Run(refund with { Id = Guid.NewGuid() }, Now);
        }

        var back = ReturnOp.OfUnseen(bucket.Acquire(30, Now)) with { ReceiptId = Guid.NewGuid(), ReceiptTicks = TimeSpan.TicksPerHour };
        bucket.Run(back, Now);
        bucket.Run(back, Now);

        Assert.Equal(50_000 + refunds, bucket.Balance);
    }
}
