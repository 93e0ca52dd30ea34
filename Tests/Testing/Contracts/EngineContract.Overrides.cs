using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Keys with a limit of their own.</content>
public abstract partial class EngineContract
{
    private static readonly Rule PerUser = LimitBy.TokenBucket("api", 5, "5/h", "user");

    private static async Task OverrideAsync(EngineHarness engine, string key, LimiterSpec limit, DateTimeOffset? until = null)
    {
        await engine.Rules.SetOverrideAsync(new("api", key, limit, new("anna", "a test"), until));
        await engine.SpreadOverridesAsync();
    }

    private static async Task EndOverrideAsync(EngineHarness engine, string key)
    {
        Assert.NotNull(await engine.Rules.RemoveOverrideAsync("api", key));
        await engine.SpreadOverridesAsync();
    }

    [Theory]
    [InlineData("acme", 20L, "acme")]
    [InlineData("acme-eu", 10L, "acme*")]
    [InlineData("acid", 7L, "ac*")]
    [InlineData("ac", 7L, "ac*")]
    [InlineData("ac-test", 8L, "*-test")]
    [InlineData("other", 5L, null)]
    [InlineData("ACME", 5L, null)]
    public async Task Override_OfSeveralThatFit_IsTheMostSpecific(string user, long limit, string? key)
    {
        await using var engine = await StartAsync(PerUser);
        await OverrideAsync(engine, "ac*", Hourly(7));
        await OverrideAsync(engine, "*-test", Hourly(8));
        await OverrideAsync(engine, "acme*", Hourly(10));
        await OverrideAsync(engine, "acme", Hourly(20));

        var decision = await engine.Throttle.AcquireAsync([("user", user)]);
        var each = await engine.Throttle.ReserveEachAsync([new([("user", user)]), new([("user", user)])]);

        Assert.Equal((limit, limit - 1, key), (decision.Limit, decision.Remaining, decision.Rule!.Override?.Key));
        Assert.Equal([limit - 2, limit - 3], each.Select(one => one.Remaining));
        Assert.Equal(limit - 3, (await engine.Throttle.InspectAsync("api", user))?.Limiter.Remaining);
        Assert.Equal(limit, (await engine.Throttle.PeekAsync(new([("user", user)], 0))).Limit);
    }

    [Fact]
    public async Task Override_WithoutALimitOrBlocking_LeavesTheBucketAlone()
    {
        await using var engine = await StartAsync(PerUser);
        var before = await engine.Throttle.AcquireAsync([("user", "1")], cost: 3);

        await OverrideAsync(engine, "1", new UnlimitedSpec());
        var free = await engine.Throttle.AcquireAsync([("user", "1")], cost: 1_000);
        Assert.True(free.IsAllowed);
        Assert.True(await engine.Throttle.ReturnAsync(free));

        await OverrideAsync(engine, "1", new BlockSpec("Call us."));
        var blocked = await engine.Throttle.AcquireAsync([("user", "1")], maxWait: TimeSpan.FromDays(1));
        Assert.Equal((false, true, "Call us."), (blocked.IsAllowed, blocked.NeverFits, blocked.Reason));

        // The permits from before come back to the bucket, and not to the override.
        Assert.True(await engine.Throttle.ReturnAsync(before));
        await EndOverrideAsync(engine, "1");
        Assert.Equal(4, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    [Theory]
    [InlineData(OnChange.CarryOver, 2, 2)]
    [InlineData(OnChange.Proportional, 8, 2)]
    [InlineData(OnChange.Additive, 17, 5)]
    [InlineData(OnChange.KeepUse, 17, 2)]
    [InlineData(OnChange.Reset, 20, 5)]
    public async Task Override_ThatComesAndGoes_CarriesOverAsTheRuleSays(OnChange onChange, long overridden, long back)
    {
        await using var engine = await StartAsync(PerUser with { OnChange = onChange });
        await engine.Throttle.AcquireAsync([("user", "1")], cost: 3);

        await OverrideAsync(engine, "1", Hourly(20));
        var taken = await engine.Throttle.AcquireAsync([("user", "1")]);
        Assert.Equal((overridden - 1, 20L), (taken.Remaining, taken.Limit));
        Assert.True(await engine.Throttle.ReturnAsync(taken));

        await EndOverrideAsync(engine, "1");
        Assert.Equal((back, 5L), await engine.Throttle.PeekAsync(new([("user", "1")], 0)) is var decision ? (decision.Remaining, decision.Limit) : default);
    }

    [Fact]
    public async Task Override_AtItsEnd_IsGone()
    {
        await using var engine = await StartAsync(PerUser);
        await OverrideAsync(engine, "1", new UnlimitedSpec(), engine.Now.AddHours(1));
        await OverrideAsync(engine, "2", Hourly(20), engine.Now.AddHours(1));

        await engine.AdvanceAsync(TimeSpan.FromHours(1) - TimeSpan.FromTicks(1));
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")], cost: 100)).IsAllowed);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "2")], cost: 20)).IsAllowed);

        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        Assert.Equal(5, (await engine.Throttle.AcquireAsync([("user", "1")], cost: 100)).Limit);
        Assert.Equal((false, 5L), await engine.Throttle.AcquireAsync([("user", "2")]) is var decision ? (decision.IsAllowed, decision.Limit) : default);
    }

    [Fact]
    public async Task Override_OfARuleThatChanges_StaysInForce()
    {
        await using var engine = await StartAsync(PerUser);
        await OverrideAsync(engine, "1", Hourly(20));
        await engine.Throttle.AcquireAsync([("user", "1")], cost: 4);

        await engine.Rules.ReplaceAsync([PerUser with { Limit = Hourly(6) }]);
        Assert.Equal((15L, 20L), await engine.Throttle.AcquireAsync([("user", "1")]) is var same ? (same.Remaining, same.Limit) : default);

        // A limit of another algorithm does not fit any more. It counts again when the algorithm is back.
        await engine.Rules.ReplaceAsync([PerUser with { Limit = new GcraSpec(new(6, TimeSpan.TicksPerHour), 6) }]);
        Assert.Equal(6, (await engine.Throttle.AcquireAsync([("user", "1")], cost: 0)).Limit);
        await engine.Rules.ReplaceAsync([PerUser]);
        Assert.Equal(20, (await engine.Throttle.AcquireAsync([("user", "1")], cost: 0)).Limit);
    }

    [Fact]
    public async Task Override_WithLeases_LimitsWhatRunsAndTakesThemBack()
    {
        await using var engine = await StartAsync(PerUser with { Limit = new ConcurrencySpec(1, TimeSpan.TicksPerMinute) });
        var first = await engine.Throttle.AcquireAsync([("user", "1")]);
        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);

        await OverrideAsync(engine, "1", new ConcurrencySpec(3, TimeSpan.TicksPerMinute));
        var second = await engine.Throttle.AcquireAsync([("user", "1")]);
        Assert.Equal((true, 1L), (second.IsAllowed, second.Remaining));

        await OverrideAsync(engine, "1", new UnlimitedSpec());
        Assert.True(await engine.Throttle.EndLeaseAsync(first.Lease!));
        Assert.NotNull(await engine.Throttle.RenewLeaseAsync(second.Lease!));
        await EndOverrideAsync(engine, "1");
        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
        Assert.True(await engine.Throttle.EndLeaseAsync(second.Lease!));
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
    }

    [Fact]
    public async Task Override_OfACustomerWithAPlan_CountsInstead()
    {
        await using var engine = await StartAsync(ByPlan);
        await OverrideAsync(engine, "1", Hourly(50));

        Assert.Equal(49, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
        Assert.Equal(48, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
        Assert.Equal(47, (await engine.Throttle.AcquireAsync(CallerOf("ended"))).Remaining);

        await EndOverrideAsync(engine, "1");
        Assert.Equal(20, (await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 0)).Remaining);
    }

    [Theory]
    [InlineData("default", 5L)]
    [InlineData("pro", 20L)]
    [InlineData("staff", Limits.MaxPermits)]
    [InlineData("ended", 0L)]
    public async Task Override_ThatNamesAPlan_BeatsThePlanOfEveryCaller(string plan, long limit)
    {
        await using var engine = await StartAsync(ByPlan);
        await StorePlanAsync(engine, plan);

        foreach (var named in new[] { null, "pro", "staff", "ended" })
        {
            var decision = await engine.Throttle.AcquireAsync(CallerOf(named));
            Assert.Equal((limit > 0, limit), (decision.IsAllowed, decision.Limit));
        }
    }

    [Fact]
    public async Task Override_ThatNamesAPlan_FollowsEditsAndRestsWithoutThePlan()
    {
        await using var engine = await StartAsync(ByPlan);
        await StorePlanAsync(engine, "pro");
        (Plan Plan, long Limit)[] edits =
            [(new("pro", Hourly(30)), 30), (new("pro", new BlockSpec()), 0), (new("gold", Hourly(30)), 5), (new("pro", Hourly(40)), 40)];

        foreach (var (plan, limit) in edits)
        {
            await engine.Rules.ReplaceAsync([ByPlan with { Plans = new("plan", [plan]) }]);
            Assert.Equal(limit, (await engine.Throttle.AcquireAsync(CallerOf(null))).Limit);
        }
    }

    [Fact]
    public async Task Override_ThatMovesBetweenAMonthAndCredits_KeepsBoth()
    {
        var month = new FixedWindowSpec(1000, 0, CalendarUnit.Month) { BillingDayBy = "day" };
        var plans = new Plans("plan", [new("pro", month), new("prepaid", new CreditsSpec(900, 0))]);
        await using var engine = await StartAsync(ByPlan with { Plans = plans });
        var end = engine.Now.AddDays(10);
        Attributes caller = [("user", "1"), ("day", $"{end.Day}")];

        await StorePlanAsync(engine, "pro");
        var first = await engine.Throttle.AcquireAsync(caller, cost: 600);
        await engine.Throttle.RunAsync("api", "1", new CreditOp(50, "order"));
        await StorePlanAsync(engine, "prepaid");
        var paid = await engine.Throttle.AcquireAsync(caller);
        await StorePlanAsync(engine, "pro");
        var last = await engine.Throttle.AcquireAsync(caller);

        Assert.Equal((400, 49, 399), (first.Remaining, paid.Remaining, last.Remaining));
        Assert.Equal(end.Date, (last.At + last.ResetAfter).UtcDateTime);
    }

    [Theory]
    [InlineData("block", false, 10)]
    [InlineData("block", true, 10)]
    [InlineData("unlimited", false, 10)]
    [InlineData("unlimited", true, 10)]
    [InlineData("numbers", false, 15)]
    [InlineData("numbers", true, 15)]
    public async Task Override_ForAWhileOverAStoredPlan_LeavesAnIdleKeyOnThePlan(string kind, bool isRemoved, long refilled)
    {
        await using var engine = await StartAsync(ByPlan);

        // A change counts from its millisecond, and another test may have left the shared clock within one.
        await engine.AdvanceAsync(new(TimeSpan.TicksPerMillisecond - (engine.Now.UtcTicks % TimeSpan.TicksPerMillisecond)));
        await StorePlanAsync(engine, "pro");
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 20);
        LimiterSpec limit = kind switch
        {
            "block" => new BlockSpec(),
            "unlimited" => new UnlimitedSpec(),
            _ => Hourly(40),
        };

        await OverrideAsync(engine, "1", limit, engine.Now.AddMinutes(isRemoved ? 60 : 15));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(15));
        if (isRemoved)
        {
            await EndOverrideAsync(engine, "1");
        }

        await engine.AdvanceAsync(TimeSpan.FromMinutes(15));
        var decision = await engine.Throttle.AcquireAsync(CallerOf(null));
        Assert.Equal((20, refilled - 1), (decision.Limit, decision.Remaining));
    }

    [Fact]
    public async Task Override_ThatBlocksOverAStoredPlan_KeepsTheBucketUnderThePlan()
    {
        await using var engine = await StartAsync(ByPlan with { OnChange = OnChange.Reset });
        await StorePlanAsync(engine, "pro");
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 20);
        await OverrideAsync(engine, "1", new BlockSpec(), engine.Now.AddMinutes(15));

        await engine.AdvanceAsync(TimeSpan.FromMinutes(15) - TimeSpan.FromTicks(1));
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf(null))).IsAllowed);

        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        var decision = await engine.Throttle.AcquireAsync(CallerOf(null));
        Assert.Equal((20, 4), (decision.Limit, decision.Remaining));
    }

    private static async Task StorePlanAsync(EngineHarness engine, string plan)
    {
        await engine.Rules.SetOverrideAsync(KeyOverride.OfPlan("api", "1", plan, EditNote.Program));
        await engine.SpreadOverridesAsync();
    }
}
