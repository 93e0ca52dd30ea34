using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Keys that are locked out once they reach their limit.</content>
public abstract partial class EngineContract
{
    private static readonly TimeSpan LockoutTime = TimeSpan.FromMinutes(15);
    private static readonly ThrottleRequest Login = new([("user", "ada")]);

    // Each allows three permits, and has them again within two minutes.
    private static readonly Dictionary<string, LimiterSpec> Lockable = new()
    {
        ["token-bucket"] = new TokenBucketSpec(3, Rate.Parse("3/m")),
        ["bandwidths"] = new TokenBucketSpec([new(3, Rate.Parse("3/m")), new(9, Rate.Parse("9/2m"))]),
        ["gcra"] = new GcraSpec(Rate.Parse("3/m"), 3),
        ["leaky-bucket"] = new LeakyBucketSpec(3, Rate.Parse("3/m")),
        ["fixed-window"] = new FixedWindowSpec(3, TimeSpan.TicksPerMinute),
        ["sliding-log"] = new SlidingLogSpec(3, TimeSpan.TicksPerMinute),
        ["sliding-window"] = new SlidingWindowSpec(3, TimeSpan.TicksPerMinute),
    };

    public static TheoryData<string> LockableLimits => [.. Lockable.Keys];

    [Theory]
    [MemberData(nameof(LockableLimits))]
    public async Task Lockout_AfterTheLastPermit_LastsExactlyItsTime(string limit)
    {
        await using var engine = await StartAsync(Locking(limit));
        var all = await engine.Throttle.ReserveEachAsync([Login, Login, Login, Login]);
        Assert.Equal([true, true, true, false], all.Select(decision => decision.IsAllowed));
        Assert.Equal((LockoutTime, LockoutTime), (all[2].ResetAfter, all[3].RetryAfter));

        await engine.AdvanceAsync(LockoutTime - TimeSpan.FromTicks(1));
        Assert.Equal(1, (await engine.Throttle.AcquireAsync(Login with { MaxWait = LockoutTime })).RetryAfter.Ticks);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "bob")])).IsAllowed);

        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        Assert.Equal(2, (await engine.Throttle.AcquireAsync(Login)).Remaining);
    }

    [Theory]
    [MemberData(nameof(LockableLimits))]
    public async Task Lockout_WhenOneOfItsPermitsComesBackLate_IsLifted(string limit)
    {
        await using var engine = await StartAsync(Locking(limit));
        foreach (var id in new RequestId?[] { null, new("held") })
        {
            var slow = await engine.Throttle.AcquireAsync(Login with { Id = id });
            await engine.Throttle.AcquireAsync(Login with { Cost = 2 });
            await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
            Assert.Equal(TimeSpan.FromMinutes(13), (await engine.Throttle.PeekAsync(Login)).RetryAfter);

            await engine.Throttle.ReturnAsync(slow);

            Assert.Equal(2, (await engine.Throttle.PeekAsync(Login)).Remaining);
        }
    }

    [Theory]
    [InlineData("fixed-window")]
    [InlineData("sliding-log")]
    [InlineData("sliding-window")]
    public async Task Lockout_WhenAPermitOfAnEarlierWindowComesBack_Stays(string limit)
    {
        await using var engine = await StartAsync(Locking(limit));
        var old = await engine.Throttle.AcquireAsync(Login);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        await engine.Throttle.AcquireAsync(Login with { Cost = 3 });

        await engine.Throttle.ReturnAsync(old);

        Assert.Equal(LockoutTime, (await engine.Throttle.AcquireAsync(Login)).RetryAfter);
    }

    [Theory]
    [InlineData("token-bucket")]
    [InlineData("sliding-log")]
    public async Task Lockout_ByASettlement_BeginsAndEndsWithAReset(string limit)
    {
        await using var engine = await StartAsync(Locking(limit));
        await using var hold = await engine.Throttle.HoldAsync(Login);
        await hold.SettleAsync(3);
        Assert.Equal(LockoutTime, (await engine.Throttle.AcquireAsync(Login)).RetryAfter);

        await engine.Throttle.RunAsync("api", "ada", new ResetOp());

        Assert.Equal(2, (await engine.Throttle.AcquireAsync(Login)).Remaining);
    }

    [Fact]
    public async Task Lockout_WithOtherRules_CountsOnlyWhatAllOfThemGrant()
    {
        await using var engine = await StartAsync(Locking("sliding-log"), LimitBy.TokenBucket("team", 4, "4/h", "team"));
        await engine.Throttle.AcquireAsync([("team", "spent")], 4);

        Assert.Equal("team", (await engine.Throttle.AcquireAsync([("user", "ada"), ("team", "spent")], 3)).Rule?.Id);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "ada"), ("team", "new")], 3)).IsAllowed);
        Assert.Equal(LockoutTime, (await engine.Throttle.AcquireAsync([("user", "ada"), ("team", "new")])).RetryAfter);
        Assert.True((await engine.Throttle.AcquireAsync([("team", "new")])).IsAllowed);
    }

    [Fact]
    public async Task Lockout_OfAShadowRule_IsOnlyReported()
    {
        await using var engine = await StartAsync(Locking("gcra") with { Mode = RuleMode.Shadow });
        await engine.Throttle.AcquireAsync(Login with { Cost = 3 });

        var decision = await engine.Throttle.AcquireAsync(Login);

        Assert.Equal((true, LockoutTime.Ticks), (decision.IsAllowed, decision.Rules[0].Limiter.RetryAfterTicks));
    }

    [Fact]
    public async Task Lockout_AcrossPlans_HoldsUnderEachThatHasOne()
    {
        Plans plans = new("plan", [new("other", Locking("gcra").Limit), new("large", new SlidingLogSpec(100, TimeSpan.TicksPerMinute))]);
        await using var engine = await StartAsync(Locking("sliding-log") with { Plans = plans });
        await engine.Throttle.AcquireAsync(Login with { Cost = 3 });

        Assert.Equal(96, (await engine.Throttle.AcquireAsync([("user", "ada"), ("plan", "large")])).Remaining);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(TimeSpan.FromMinutes(10), (await engine.Throttle.AcquireAsync(Login)).RetryAfter);
        Assert.Equal(TimeSpan.FromMinutes(10), (await engine.Throttle.AcquireAsync([("user", "ada"), ("plan", "other")])).RetryAfter);
    }

    [Fact]
    public async Task Lockout_OfAnOverride_KeepsTheUseAndEndsWithIt()
    {
        await using var engine = await StartAsync(Locking("gcra").WithLockout(TimeSpan.Zero));
        await engine.Throttle.AcquireAsync(Login with { Cost = 2 });
        await OverrideAsync(engine, "ada", Locking("gcra").Limit);

        Assert.True((await engine.Throttle.AcquireAsync(Login)).IsAllowed);
        Assert.Equal(LockoutTime, (await engine.Throttle.AcquireAsync(Login)).RetryAfter);
        await EndOverrideAsync(engine, "ada");
        Assert.Equal(TimeSpan.FromSeconds(20), (await engine.Throttle.AcquireAsync(Login)).RetryAfter);
    }

    [Theory]
    [InlineData(60, 15)]
    [InlineData(5, 5)]
    [InlineData(0, 1)]
    public async Task Lockout_ThatIsEdited_IsShortenedButNotExtended(int minutes, int retryMinutes)
    {
        await using var engine = await StartAsync(Locking("sliding-log"));
        await engine.Throttle.AcquireAsync(Login with { Cost = 3 });

        await engine.Rules.ReplaceAsync([Locking("sliding-log").WithLockout(TimeSpan.FromMinutes(minutes))]);

        Assert.Equal(TimeSpan.FromMinutes(retryMinutes), (await engine.Throttle.AcquireAsync(Login)).RetryAfter);
    }

    private static Rule Locking(string limit) => new Rule { Id = "api", Key = ["user"], Limit = Lockable[limit] }.WithLockout(LockoutTime);
}
