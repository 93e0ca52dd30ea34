using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Permits that come back while a level of 1,000 is below zero.</summary>
public sealed class ReturnInDebtTests
{
    private static readonly long Now = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;

    private static readonly Dictionary<string, LimiterSpec> Levels = new()
    {
        ["token bucket"] = LimitBy.TokenBucket("any", 1000, "1000/30d").Limit,
        ["bandwidths"] = new TokenBucketSpec([new(1000, Rate.Parse("1000/30d")), new(2000, Rate.Parse("2000/d"))]),
        ["gcra"] = LimitBy.Gcra("any", "1000/30d", 1000).Limit,
        ["leaky bucket"] = LimitBy.LeakyBucket("any", 1000, "1000/30d").Limit,
        ["fair share"] = LimitBy.FairShare("any", "1000/30d", 1000, "user").Limit,
        ["lockout"] = LimitBy.TokenBucket("any", 1000, "1000/30d").Limit with { Lockout = TimeSpan.FromHours(1) },
    };

    public static TheoryData<string> Names => [.. Levels.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Return_AfterACharge_PaysTheDebtFirst(string name)
    {
        var (bucket, grant) = Exhausted(name);
        bucket.Run(new ChargeOp(100), Now);

        Assert.True(bucket.Return(grant, Now + 1));

        Assert.Equal(400, bucket.Peek(0, Now + 1).Remaining);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Return_AfterACrash_LosesOnlyWhatWasWrittenAhead(string name)
    {
        var (bucket, grant) = Exhausted(name);
        bucket = Bucket.Restore(bucket.Spec, bucket.SaveAhead(100, Now).Bytes);

        Assert.True(bucket.Return(grant, Now + 1));

        // Nothing is written ahead during a lockout.
        Assert.Equal(bucket.Spec.HasLockout ? 500 : 400, bucket.Peek(0, Now + 1).Remaining);
    }

    [Theory]
    [InlineData("token bucket")]
    [InlineData("bandwidths")]
    [InlineData("gcra")]
    public void Return_WhileAReservationReliesOnTheLevel_GivesNothing(string name)
    {
        var (bucket, grant) = Exhausted(name);
        var reserved = bucket.Acquire(1000, Now, 30 * Ticks.PerDay);

        Assert.False(bucket.Return(grant, Now));

        Assert.Equal((true, 0), (reserved.IsAllowed, bucket.Peek(0, reserved.Grant.ValidAt).Remaining));
    }

    private static (Bucket Bucket, Grant Half) Exhausted(string name)
    {
        var bucket = Bucket.Create(Levels[name], Now);
        var half = bucket.Acquire(500, Now).Grant;
        bucket.Acquire(1, Now);
        bucket.Acquire(499, Now);
        return (bucket, half);
    }
}
