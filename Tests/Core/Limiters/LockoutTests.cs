using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Limiters;

public sealed class LockoutTests
{
    private const long Hour = TimeSpan.TicksPerHour;
    private static readonly long Now = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;
    private static readonly Rule Logins = LimitBy.TokenBucket("logins", 10, "10/m", "user").WithLockout(new(Hour));

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 9)]
    [InlineData(true, 3, 3, 3)]
    [InlineData(false, 2, 2, 2, 2)]
    [InlineData(false, 1, 8)]
    [InlineData(false, 6, 6, 11, 0)]
    public void Acquire_WithCosts_LocksOutOnlyAtTheLimit(bool isLockedOut, params int[] costs)
    {
        var bucket = Bucket.Create(Logins.Limit, Now);
        Array.ForEach(costs, cost => bucket.Acquire(cost, Now));

        Assert.Equal(isLockedOut ? Hour : 0, bucket.Peek(1, Now).RetryAfterTicks);
    }

    [Fact]
    public void RetryAfter_OfAWindowThatOutlastsTheLockout_IsItsEnd()
    {
        var bucket = Bucket.Create(new FixedWindowSpec(1, 0, CalendarUnit.Month) { BillingDayBy = "day", Lockout = new(Hour) }, Now);
        bucket.Acquire(1, Now);

        Assert.Equal(31 * Ticks.PerDay, bucket.Acquire(1, Now).RetryAfterTicks);
    }

    [Fact]
    public void Storage_MustLearnOfALockoutAndOfItsUndoing()
    {
        var bucket = Bucket.Create(Logins.Limit, Now);
        bucket.ReportStored(bucket.SaveAhead(10, Now));
        var grant = bucket.Acquire(10, Now).Grant;
        Assert.False(bucket.IsDurable(Now));
        bucket.ReportStored(bucket.SaveAhead(1, Now));
        Assert.True(bucket.IsDurable(Now));

        bucket.Undo(grant, Now + (Hour / 2));

        Assert.Equal((true, false), (bucket.IsFresh(Now + (Hour / 2)), bucket.IsStoredClosely(Now + (Hour / 2))));
    }

    [Fact]
    public void Bucket_PresumedSpent_IsNotLockedOut() => Assert.Equal(6 * Ticks.PerSecond, Bucket.CreateSpent(Logins.Limit, Now).Peek(1, Now).RetryAfterTicks);

    [Fact]
    public void Prefetch_UnderALockout_GetsNothing()
    {
        Assert.False((Logins with { Durability = Durability.Memory }).MayPrefetch());
        Assert.Equal(0, Bucket.Create(Logins.Limit, Now).Run(new PrefetchOp(1, 0, 0, 4), Now).Decision.Grant.Permits);
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(0, 0)]
    [InlineData(Limits.MaxPeriodTicks, 0)]
    [InlineData(Limits.MaxPeriodTicks + 1, 1)]
    public void Validate_ChecksTheRange(long ticks, int faults) => Assert.Equal(faults, RuleValidator.Validate([Logins.WithLockout(new(ticks))]).Count);

    [Fact]
    public void Validate_WhereALockoutCannotWork_NamesIt()
    {
        Rule[] rules =
        [
            Logins with { AcrossRegions = true },
            Logins with { Prefetch = new(2) },
            Logins with { Limit = new LeakyBucketSpec(5, Rate.Parse("1/s"), new()) },
            LimitBy.Concurrency("jobs", 1, "1m"),
            LimitBy.Unlimited("all"),
        ];

        Assert.All(rules, rule => Assert.Contains("lockout", Assert.Single(RuleValidator.Validate([rule.WithLockout(new(Hour))])).Message, StringComparison.Ordinal));
        Assert.NotNull(new KeyOverride("logins", "ada", Logins.Limit, EditNote.Program).ObstacleIn(rules[0].WithLockout(TimeSpan.Zero)));
    }
}
