using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A quota of 1,000 while its key has a shorter limit.</summary>
public sealed class RestingQuotaTests
{
    private static readonly long Now = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;
    private static readonly LimiterSpec Month = new FixedWindowSpec(1000, 0, CalendarUnit.Month);
    private static readonly LimiterSpec TenDays = LimitBy.TokenBucket("any", 1000, "1000/10d").Limit;
    private static readonly LimiterSpec Day = new FixedWindowSpec(200, 0, CalendarUnit.Day);
    private static readonly LimiterSpec Minute = LimitBy.TokenBucket("any", 5000, "5000/m").Limit;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Use_DuringTheStay_RefillsFromThenOn(bool isRestored)
    {
        var bucket = Stay(TenDays, used: 200);
        bucket.Acquire(300, Now);
        bucket.Return(new(200, Now - 1), Now);
        bucket = isRestored ? Bucket.Restore(Minute, bucket.Save()) : bucket;

        Assert.Equal(800, LeftUnder(TenDays, bucket, Now + Ticks.PerDay));
    }

    [Fact]
    public void Return_OfEarlierPermitsThatWereRefundedAlready_EndsTheUseOfTheStay()
    {
        var bucket = Stay(Month, used: 1, leftAt: Now + 1);
        bucket.Acquire(1, Now + 1);

        bucket.Return(new(18, Now), Now + 2);

        Assert.Equal(1000, LeftUnder(Month, bucket, Now + 3));
    }

    [Fact]
    public void Return_OfPermitsThatAnExhaustedQuotaOwes_GivesItNothing()
    {
        var bucket = Stay(Month, used: 1000);
        var later = Now + Ticks.PerDay;

        bucket.Return(bucket.Acquire(300, later).Grant, later);

        Assert.Equal(0, LeftUnder(Month, bucket, later));
    }

    [Fact]
    public void Prefetch_DuringTheStay_TakesNothing()
    {
        var bucket = Stay(Month, used: 1);

        Assert.Equal(0, bucket.Run(new PrefetchOp(1, 0, 0, 100), Now).Decision.Grant.Permits);
        Assert.Equal(999, LeftUnder(Month, bucket, Now));
    }

    [Theory]
    [InlineData(900, true)]
    [InlineData(900, false)]
    [InlineData(899, true)]
    [InlineData(899, false)]
    public void Return_WhileAShorterQuotaRestsWithThosePermits_OutlastsTheNextStay(long returned, bool isPrepaid)
    {
        var (bucket, later) = (Bucket.Create(TenDays, Now), Now + Ticks.PerDay);
        var grant = bucket.Acquire(1000, Now).Grant;
        bucket = KeyLimit.Follow(KeyLimit.Follow(bucket, Day, OnChange.KeepUse, later), TenDays, OnChange.KeepUse, later);

        bucket.Return(grant with { Permits = returned }, later);

        bucket = KeyLimit.Follow(bucket, isPrepaid ? new CreditsSpec(10, 10) : Day, OnChange.KeepUse, later);
        Assert.Equal(1000, LeftUnder(TenDays, Bucket.Restore(bucket.Spec, bucket.Save()), later + (Ticks.PerDay / 2)));
    }

    [Fact]
    public void Use_ThatAShorterQuotaInheritedAndStillCounts_DoesNotCountAgainOnceItHasRefilled()
    {
        var bucket = Bucket.Create(TenDays, Now);
        bucket.Acquire(20, Now);

        bucket = KeyLimit.Follow(bucket, Day, OnChange.KeepUse, Now);

        Assert.Equal(1000, LeftUnder(TenDays, bucket, Now + (Ticks.PerDay / 2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Settle_AboveTheEstimateDuringTheStay_CountsUntilAllOfItHasRefilled(bool isPrepaid)
    {
        var bucket = Bucket.Create(TenDays, Now);
        bucket.Run(Hold(10), Now);
        bucket = KeyLimit.Follow(bucket, isPrepaid ? new CreditsSpec(10, 10) : Minute, OnChange.CarryOver, Now);

        bucket.Run(new SettleOp(Hold(10).Request.Id, Units: 600), Now);

        Assert.Equal(500, LeftUnder(TenDays, Bucket.Restore(bucket.Spec, bucket.Save()), Now + Ticks.PerDay));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Settle_LateAndAfterTheEstimateHasRefilled_ChargesTheQuota(bool isLeftAfterTheRefill)
    {
        var (bucket, later) = (Bucket.Create(TenDays, Now), Now + (Ticks.PerDay / 2));
        bucket.Run(Hold(10) with { Request = Hold(10).Request with { ReturnsAtEnd = false } }, Now);
        bucket = KeyLimit.Follow(bucket, new CreditsSpec(10, 10), OnChange.CarryOver, isLeftAfterTheRefill ? later : Now);

        bucket.Run(new SettleOp(Hold(10).Request.Id, Units: 610), later);

        Assert.Equal(400, LeftUnder(TenDays, bucket, later));
    }

    [Fact]
    public void Quota_ThatIsUnusedAfterACancellation_RestsWhileThatRequestIsKnown()
    {
        var bucket = Bucket.Create(Month, Now);
        bucket.Run(Hold(10), Now);
        bucket.Run(new SettleOp(Hold(10).Request.Id, Units: 0), Now);

        bucket = KeyLimit.Follow(bucket, Minute, OnChange.CarryOver, Now);

        // Only a resting limit keeps a bucket of a minute in storage.
        Assert.Equal((true, false), (KeyLimit.IsLasting(bucket, Now), KeyLimit.IsLasting(bucket, Now + (2 * Ticks.PerDay))));
    }

    [Fact]
    public void Use_BeyondTheRestingLimit_CountsIfTheQuotaResumesUnderALargerOne()
    {
        var (bucket, later) = (Stay(Month, used: 600), Now + Ticks.PerDay);
        bucket.Acquire(1900, later);

        Assert.Equal(500, LeftUnder(new FixedWindowSpec(3000, 0, CalendarUnit.Month), bucket, later));
    }

    [Fact]
    public void Merge_AfterAHoldHasReturnedItsPermits_DoesNotReturnThemAgain()
    {
        var (bucket, later) = (Bucket.Create(Month, Now), Now + (Ticks.PerDay / 2));
        bucket.Run(Hold(300), Now);
        bucket.Acquire(500, later);

        KeyLimit.Merge(bucket, 500, (Bucket.Create(Month, Now), 1), LimitBy.Unlimited("any") with { Limit = Month }, default, later);

        Assert.Equal(500, Bucket.Restore(Month, bucket.Save()).Peek(0, later).Remaining);
    }

    [Theory]
    [MemberData(nameof(Detours))]
    public void Detour_BetweenTwoPlans_RefillsNeither(string first, string second, bool isPrepaid, OnChange onChange)
    {
        LimiterSpec[] plans = [LimitBy.TokenBucket("any", 100, first).Limit, LimitBy.TokenBucket("any", 10, second).Limit];
        LimiterSpec detour = isPrepaid ? new CreditsSpec(10, 10) : new ConcurrencySpec(3, Ticks.PerSecond);

        var (direct, around) = (GrantedInCycles(plans, onChange), GrantedInCycles([plans[0], detour, plans[1]], onChange));

        Assert.InRange(around, 100, direct);
    }

    public static TheoryData<string, string, bool, OnChange> Detours()
    {
        string[] rates = ["10/s", "100/m", "10/m", "100/h", "100/d"];
        var all = new TheoryData<string, string, bool, OnChange>();
        foreach (var (first, second) in rates.SelectMany(first => rates.Select(second => (first, second))))
        {
            foreach (var onChange in (OnChange[])[OnChange.CarryOver, OnChange.KeepUse, OnChange.Proportional])
            {
                all.Add(first, second, true, onChange);
                all.Add(first, second, false, onChange);
            }
        }

        return all;
    }

    /// <summary>Takes all that each limit of a rate has, 20 times in turn and at one instant.</summary>
    private static long GrantedInCycles(LimiterSpec[] limits, OnChange onChange)
    {
        var (bucket, granted) = (Bucket.Create(limits[0], Now), 0L);
        foreach (var limit in Enumerable.Repeat(limits, 20).SelectMany(cycle => cycle))
        {
            bucket = KeyLimit.Follow(bucket, limit, onChange, Now);
            granted += limit is TokenBucketSpec ? bucket.Acquire(bucket.Peek(0, Now).Remaining, Now).Grant.Permits : 0;
        }

        return granted;
    }

    private static AcquireOnceOp Hold(long permits) =>
        new(new(new(1, 0, 0, new byte[8]), 0, permits, Ticks.PerSecond, ReturnsAtEnd: true) { IsHold = true }, permits);

    private static Bucket Stay(LimiterSpec quota, long used, long? leftAt = null)
    {
        var bucket = Bucket.Create(quota, Now);
        bucket.Acquire(used, Now);
        return KeyLimit.Follow(bucket, Minute, OnChange.CarryOver, leftAt ?? Now);
    }

    private static long LeftUnder(LimiterSpec quota, Bucket bucket, long now) => KeyLimit.Follow(bucket, quota, OnChange.CarryOver, now).Peek(0, now).Remaining;
}
