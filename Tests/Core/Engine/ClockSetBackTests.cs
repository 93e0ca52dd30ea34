using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class ClockSetBackTests
{
    private const long Minute = TimeSpan.TicksPerMinute;
    private const long Year = 365 * Ticks.PerDay;
    private static readonly long Written = new DateTimeOffset(2030, 1, 20, 12, 0, 0, TimeSpan.Zero).UtcTicks;

    [Theory]
    [InlineData(10 * Minute)]
    [InlineData(Year)]
    public void Lockout_AfterASetBack_LastsAsLongAsBefore(long setBack)
    {
        LimiterSpec[] limits = [LimitBy.SlidingLog("a", 3, "20s").Limit, LimitBy.TokenBucket("a", 3, "3/m").Limit, LimitBy.FixedWindow("a", 3, "1h").Limit];
        foreach (var limit in limits)
        {
            var bucket = Bucket.Create(limit with { Lockout = TimeSpan.FromDays(1) }, Written);
            bucket.Acquire(3, Written);
            var now = Written - setBack;

            bucket = Continue(bucket, now);

            Assert.Equal(Ticks.PerDay, bucket.Peek(1, now).RetryAfterTicks);
            Assert.Equal((false, true), (bucket.Peek(1, now + Ticks.PerDay - 1).IsAllowed, bucket.Peek(1, now + Ticks.PerDay).IsAllowed));
        }
    }

    [Theory]
    [InlineData(10 * Minute, 2030)]
    [InlineData(Year, 2029)]
    public void BillingPeriod_AfterASetBack_KeepsItsDayAndItsUse(long setBack, int year)
    {
        var month = new FixedWindowSpec(1000, 0, CalendarUnit.Month) { BillingDayBy = "day" };
        var bucket = Bucket.Create(new BillingCycle(2, null).ApplyTo(month), Written);
        bucket.Acquire(900, Written);

        bucket = ClockSetBack.Continue(Bucket.Restore(month, bucket.Save()), Written, Written - setBack);

        var end = new DateTimeOffset(year, 2, 2, 0, 0, 0, TimeSpan.Zero).UtcTicks;
        Assert.Equal((100, 1000), (bucket.Peek(0, end - 1).Remaining, bucket.Peek(0, end).Remaining));
    }

    [Fact]
    public void Window_AfterASetBackIntoTheOneBefore_IsNotGivenTwice()
    {
        var bucket = Bucket.Create(LimitBy.FixedWindow("a", 100, "1h").Limit, Written);
        bucket.Acquire(100, Written);

        Assert.Equal(0, Continue(bucket, Written - Minute).Peek(0, Written + Minute).Remaining);
    }

    [Fact]
    public void Bandwidths_AfterASetBack_KeepTheirOwnLevels()
    {
        var bucket = Bucket.Create(new TokenBucketSpec([new(1000, Rate.Parse("1000/30d")), new(10, Rate.Parse("10/s"))]), Written);
        bucket.Acquire(10, Written);
        var now = Written - Minute;

        Assert.Equal(10, Continue(bucket, now).Peek(0, now + Ticks.PerSecond).Remaining);
    }

    [Fact]
    public void Holds_AfterASetBack_ComeBackOnceAndOnTime()
    {
        var bucket = Bucket.Create(new CreditsSpec(5000, 5000), Written - Minute);
        bucket.Run(Hold(1, 100), Written - Minute);
        bucket.Run(Hold(2, 20), Written);
        var now = Written - Year;

        bucket = Continue(bucket, now);

        Assert.Equal(0, bucket.Run(Hold(2, 20), now).Decision.DelayTicks);
        Assert.Equal(4977, bucket.Run(Hold(3, 3), now).Decision.Remaining);
        Assert.Equal(4980, Bucket.Restore(bucket.Spec, bucket.Save()).Peek(0, now + Minute).Remaining);
    }

    private static AcquireOnceOp Hold(int id, long permits) =>
        new(new(new(id, 0, 0, new byte[8]), 0, permits, Minute, ReturnsAtEnd: true) { IsHold = true }, permits);

    private static Bucket Continue(Bucket bucket, long now) => ClockSetBack.Continue(Bucket.Restore(bucket.Spec, bucket.Save()), Written, now);
}
