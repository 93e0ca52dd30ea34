using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Nobody loses what they paid for, and nobody gains, when limits, plans and rules change.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Paid = LimitBy.Credits("api", 100_000, 0, "user");
    private static readonly Rule PaidOrFree = LimitBy.FixedWindow("api", 1_000, "1d", "user") with { Plans = new("plan", [new("prepaid", Paid.Limit)]) };

    private static readonly Dictionary<string, Rule[]> Mistakes = new()
    {
        ["removed"] = [],
        ["another id"] = [Paid with { Id = "apy" }],
        ["block"] = [Paid with { Limit = new BlockSpec("Closed.") }],
        ["unlimited"] = [LimitBy.Unlimited("api", "user")],
        ["queue"] = [LimitBy.Queue("api", 10, "1/s", "user")],
        ["token bucket"] = [LimitBy.TokenBucket("api", 10, "10/s", "user")],
        ["leases"] = [LimitBy.Concurrency("api", 10, "10s", "user")],
        ["small max"] = [LimitBy.Credits("api", 100, 50, "user")],
    };

    private static readonly Dictionary<string, (LimiterSpec Long, LimiterSpec Short)> Periods = new()
    {
        ["fixed-window"] = (new FixedWindowSpec(1_000, 0, CalendarUnit.Month), LimitBy.FixedWindow("a", 10, "1m").Limit),
        ["sliding-log"] = (LimitBy.SlidingLog("a", 1_000, "30d").Limit, LimitBy.SlidingLog("a", 10, "1m").Limit),
        ["sliding-window"] = (LimitBy.SlidingWindow("a", 1_000, "30d").Limit, LimitBy.SlidingWindow("a", 10, "1m").Limit),
        ["token-bucket"] = (LimitBy.TokenBucket("a", 1_000, "1000/30d").Limit, LimitBy.TokenBucket("a", 10, "10/m").Limit),
        ["token-bucket, as slow"] = (LimitBy.TokenBucket("a", 1_000, "1000/30d").Limit, LimitBy.TokenBucket("a", 10, "10/30d").Limit),
        ["token-bucket, two bandwidths"] = (new TokenBucketSpec([new(1_000, Rate.Parse("1000/30d")), new(950, Rate.Parse("950/s"))]), LimitBy.TokenBucket("a", 10, "10/m").Limit),
        ["gcra"] = (LimitBy.Gcra("a", "1000/30d", 1_000).Limit, LimitBy.Gcra("a", "1000/m", 10).Limit),
        ["leaky-bucket"] = (LimitBy.LeakyBucket("a", 1_000, "1000/30d").Limit, LimitBy.LeakyBucket("a", 10, "1000/m").Limit),
    };

    public static TheoryData<string> MistakenEdits => new(Mistakes.Keys);

    public static TheoryData<string> LongLimits => new(Periods.Keys);

    [Theory]
    [MemberData(nameof(MistakenEdits))]
    public async Task Balance_AfterAnEditAndItsRollback_IsWhole(string edit)
    {
        await using var engine = await StartAsync(Paid);
        await CreditAsync(engine, "api", "1", 5_000, "order");
        await CreditAsync(engine, "api", "idle", 5_000, "order");
        var hold = await HoldAsync(engine, "a", 500);

        await engine.Rules.ReplaceAsync([.. Mistakes[edit].Select(rule => rule with { OnChange = OnChange.Reset })]);
        await engine.Throttle.AcquireAsync([("user", "1")]);
        await engine.Rules.ReplaceAsync([Paid with { OnChange = OnChange.Reset }]);

        Assert.Equal(new Settlement(0, 0, false), await SettleAsync(engine, hold, 0));
        Assert.Equal((CreditOutcome.Repeated, edit == "small max" ? 4_999 : 5_000), await CreditAsync(engine, "api", "1", 5_000, "order"));
        await HoldsAsync(engine, "api", 5_000, "idle");
    }

    [Theory]
    [MemberData(nameof(MistakenEdits))]
    public async Task Balance_AsNewDuringAnEditThatResets_StillKnowsItsCancelledHold(string edit)
    {
        var rule = LimitBy.Credits("api", 100_000, 5_000, "user") with { OnChange = OnChange.Reset };
        await using var engine = await StartAsync(rule);
        var hold = await HoldAsync(engine, "a", 500);
        await SettleAsync(engine, hold, 0);

        await engine.Rules.ReplaceAsync([.. Mistakes[edit].Select(each => each with { OnChange = OnChange.Reset })]);
        await engine.Rules.ReplaceAsync([rule]);

        Assert.Equal(new Settlement(0, 0, false), await SettleAsync(engine, hold, 0));
        await HoldsAsync(engine, "api", 5_000);
    }

    [Theory]
    [MemberData(nameof(MistakenEdits))]
    public async Task Quota_AfterAnEditAndItsRollback_StillCounts(string edit)
    {
        var daily = PaidOrFree with { Plans = null };
        await using var engine = await StartAsync(daily);
        await engine.Throttle.AcquireAsync([("user", "1")], 900);
        await engine.Throttle.AcquireAsync([("user", "idle")], 900);

        await engine.Rules.ReplaceAsync(Mistakes[edit]);
        await engine.Throttle.AcquireAsync([("user", "1")]);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await engine.Rules.ReplaceAsync([daily]);

        await HoldsAsync(engine, "api", edit == "token bucket" ? 99 : 100);
        await HoldsAsync(engine, "api", 100, "idle");
    }

    [Theory]
    [MemberData(nameof(MistakenEdits))]
    public async Task Permits_ReturnedBetweenAnEditAndItsRollback_ReachTheBalance(string edit)
    {
        await using var engine = await StartAsync(Paid);
        await CreditAsync(engine, "api", "1", 5_000, "order");
        var (hold, taken) = (await HoldAsync(engine, "a", 500), await engine.Throttle.AcquireAsync([("user", "1")], 70));

        await engine.Rules.ReplaceAsync(Mistakes[edit]);
        Assert.Equal(new Settlement(20, 0, false), await SettleAsync(engine, hold, 20));
        Assert.True(await engine.Throttle.ReturnAsync(taken));
        await engine.Rules.ReplaceAsync([Paid]);

        await HoldsAsync(engine, "api", 4_980);
    }

    [Theory]
    [MemberData(nameof(LongLimits))]
    public async Task Quota_AfterAShortOverride_HasCountedEverything(string algorithm)
    {
        await using var engine = await StartAsync(Paid with { Limit = Periods[algorithm].Long });
        await engine.Throttle.AcquireAsync([("user", "1")], 900);
        await OverrideAsync(engine, "1", Periods[algorithm].Short, engine.Now.AddMinutes(10));
        Assert.Equal(10, (await engine.Throttle.AcquireAsync([("user", "1")], 0)).Limit);

        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")], 3)).IsAllowed);
        Assert.True(await engine.Throttle.ReturnAsync(await engine.Throttle.AcquireAsync([("user", "1")], 2)));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal(96, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    [Theory]
    [MemberData(nameof(LongLimits))]
    public async Task Quota_AfterRequestsWithoutItsPlan_LacksOnlyThoseAndIsNotRefilled(string algorithm)
    {
        var quota = algorithm.EndsWith("bandwidths", StringComparison.Ordinal) ? Periods["token-bucket"].Long : Periods[algorithm].Long;
        foreach (var small in (LimiterSpec[])[Periods["token-bucket"].Short, Periods["fixed-window"].Short, Periods["sliding-log"].Short, LimitBy.Gcra("a", "10/d", 10).Limit])
        {
            await using var engine = await StartAsync(Paid with { Limit = small, Plans = new("plan", [new("pro", quota)]) });
            await engine.Throttle.AcquireAsync(CallerOf(null), 2);
            Assert.Equal((small, 997), (small, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining));

            await engine.Throttle.AcquireAsync(CallerOf("pro"), 990);
            var granted = (await engine.Throttle.AcquireAsync(CallerOf(null))).IsAllowed ? 1 : 0;

            Assert.Equal((small, 6 - granted), (small, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining));
        }
    }

    [Fact]
    public async Task SpentBucket_UnderALargerBurstAtTheSameRate_StaysEmpty()
    {
        var ways = new Func<long, Rule>[]
        {
            burst => LimitBy.TokenBucket("a", burst, "1/h"),
            burst => LimitBy.Gcra("a", "1/h", burst),
        };
        foreach (var limitOf in ways)
        {
            await using var engine = await StartAsync(Paid with { Limit = limitOf(5).Limit, Plans = new("plan", [new("pro", limitOf(50).Limit)]) });
            Assert.True((await engine.Throttle.AcquireAsync(CallerOf(null), 5)).IsAllowed);

            Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"))).IsAllowed, limitOf(5).Limit.Algorithm);
        }
    }

    [Fact]
    public async Task Quota_UnusedBeforeAnEditToAnotherAlgorithm_IsWholeAfterTheRollback()
    {
        var daily = PaidOrFree with { Plans = null };
        await using var engine = await StartAsync(daily);
        await engine.Rules.ReplaceAsync(Mistakes["token bucket"]);
        await engine.Throttle.AcquireAsync([("user", "1")], 2);

        await engine.Rules.ReplaceAsync([daily]);

        await HoldsAsync(engine, "api", 998);
    }

    [Theory]
    [InlineData(true, 5_000)]
    [InlineData(false, 2_000)]
    public async Task Refund_UnderAnOverrideWithoutBuckets_ReachesTheBalanceOrIsAnError(bool isBlocked, long balance)
    {
        await using var engine = await StartAsync(Paid);
        await CreditAsync(engine, "api", "1", 5_000, "order");
        await engine.Throttle.AcquireAsync([("user", "1")], 3_000);
        await OverrideAsync(engine, "1", isBlocked ? new BlockSpec("Closed.") : new UnlimitedSpec());

        var error = await Record.ExceptionAsync(async () => await engine.Throttle.ReturnAsync(new ThrottleRequest(default, 3_000) { Rule = "api", Key = "1" }));

        Assert.Equal(isBlocked ? null : typeof(ArgumentException), error?.GetType());
        await EndOverrideAsync(engine, "1");
        await HoldsAsync(engine, "api", balance);
    }

    [Theory]
    [InlineData(OnChange.CarryOver)]
    [InlineData(OnChange.Proportional)]
    [InlineData(OnChange.Additive)]
    [InlineData(OnChange.Reset)]
    public async Task Balance_UnderAPlanWithASmallerMax_IsNotCut(OnChange onChange)
    {
        await using var engine = await StartAsync(PaidOrFree with { Limit = new CreditsSpec(100, 0), OnChange = onChange });
        await engine.Throttle.RunAsync("api", "1", new CreditOp(4_999, "order") { Plan = "prepaid" });

        Assert.Equal(4_998, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
        Assert.Equal((CreditOutcome.TooMuch, 4_998), await CreditAsync(engine, "api", "1", 1, "more"));
        Assert.Equal(4_997, (await engine.Throttle.AcquireAsync(CallerOf("prepaid"))).Remaining);
        await Assert.ThrowsAsync<ArgumentException>(async () => await engine.Throttle.RunAsync("api", "1", new CreditOp(1, "x") { Plan = "prepayd" }));
    }

    [Fact]
    public async Task Balance_ThatEqualsTheInitialOneOfAnotherPlan_DoesNotBeginAnew()
    {
        await using var engine = await StartAsync(Paid with { Limit = new CreditsSpec(100, 0), Plans = new("plan", [new("trial", new CreditsSpec(100, 50))]) });
        await engine.Throttle.AcquireAsync(CallerOf("trial"), 50);

        Assert.False((await engine.Throttle.AcquireAsync(CallerOf(null))).IsAllowed);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("trial"))).IsAllowed);
    }

    [Fact]
    public async Task BalanceAndQuota_OfOneKey_EachGetBackTheirOwn()
    {
        await using var engine = await StartAsync(PaidOrFree);
        var free = await engine.Throttle.AcquireAsync(CallerOf(null), 300);
        var freeHold = await HoldAsync(engine, "free", 200);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("prepaid"))).IsAllowed);
        await engine.Throttle.AcquireAsync(CallerOf(null));
        Assert.Equal((CreditOutcome.Added, 5_000), await CreditAsync(engine, "api", "1", 5_000, "order"));
        var paid = await engine.Throttle.AcquireAsync(CallerOf("prepaid"), 700);
        var paidHold = await engine.Throttle.AcquireAsync(new(CallerOf("prepaid"), 40) { Id = new("paid") });

        Assert.True(await engine.Throttle.ReturnAsync(free));
        await SettleAsync(engine, freeHold, 50);
        Assert.Equal(948, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
        Assert.True(await engine.Throttle.ReturnAsync(paid));
        await SettleAsync(engine, paidHold.Hold!, 60);

        await HoldsAsync(engine, "api", 948);
        Assert.Equal(4_940, (await engine.Throttle.PeekAsync(new(CallerOf("prepaid"), 0))).Remaining);
    }

    [Fact]
    public async Task Hold_CancelledAfterACreditUpToTheMax_ComesBackWhole()
    {
        await using var engine = await StartAsync(LimitBy.Credits("api", 100, 100, "user"));
        var hold = await HoldAsync(engine, "a", 60);
        await CreditAsync(engine, "api", "1", 60, "order");

        await SettleAsync(engine, hold, 0);

        await HoldsAsync(engine, "api", 160);
    }

    [Fact]
    public async Task Credit_AfterManyOthersAndAMonth_IsKnownWithItsAmount()
    {
        await using var engine = await StartAsync(Paid);
        for (var i = 0; i < 100; i++)
        {
            await CreditAsync(engine, "api", "1", 10, $"order-{i}");
        }

        await engine.AdvanceAsync(TimeSpan.FromDays(35) - TimeSpan.FromTicks(1));

        Assert.Equal((CreditOutcome.Repeated, 1_000), await CreditAsync(engine, "api", "1", 10, "order-0"));
        Assert.Equal((CreditOutcome.OtherAmount, 1_000), await CreditAsync(engine, "api", "1", 11, "order-0"));
    }

    [Fact]
    public async Task Debit_Repeated_TakesOnceAndNeverMoreThanThereIs()
    {
        await using var engine = await StartAsync(Paid);
        await CreditAsync(engine, "api", "1", 100, "order");

        Assert.Equal((CreditOutcome.Added, 40), await DebitAsync(60, "a"));
        Assert.Equal((CreditOutcome.Repeated, 40), await DebitAsync(60, "a"));
        Assert.Equal((CreditOutcome.OtherAmount, 40), await DebitAsync(100, "order"));
        Assert.Equal((CreditOutcome.TooMuch, 40), await DebitAsync(41, "b"));
        Assert.Equal((CreditOutcome.Added, 0), await DebitAsync(40, "b"));

        async Task<(CreditOutcome, long)> DebitAsync(long permits, string id) =>
            (await engine.Throttle.RunAsync("api", "1", new DebitOp(permits, id)))!.Value.Value is var result ? (result.Outcome, result.Balance) : default;
    }

    [Theory]
    [InlineData(OnExpiry.Keep, 900, 900)]
    [InlineData(OnExpiry.Keep, 10, 100)]
    [InlineData(OnExpiry.Return, 900, 900)]
    [InlineData(OnExpiry.Return, 10, 10)]
    public async Task Hold_SettledAfterItsTime_ChargesTheExcessOnceAndEndsItsLease(OnExpiry onExpiry, long actual, long charged)
    {
        await using var engine = await StartAsync(LimitBy.Credits("api", 5_000, 5_000, "user"), LimitBy.Concurrency("running", 100, "1d", "user"));
        var hold = await engine.Throttle.HoldAsync(new([("user", "1")], 100) { Id = new("a") { OnExpiry = onExpiry } });
        await engine.AdvanceAsync(TimeSpan.FromHours(2));

        var (first, again) = ((await hold.SettleAsync(actual))[0], (await hold.SettleAsync(actual))[0]);

        Assert.Equal((new Settlement(charged, 0, true), false, true), (first.Settlement, first.IsRepeated, again.IsRepeated));
        await HoldsAsync(engine, "api", 5_000 - charged);
        await HoldsAsync(engine, "running", 100);
    }

    [Fact]
    public async Task Hold_ComputedFromItsId_IsNotKnown()
    {
        await using var engine = await StartAsync(LimitBy.Credits("api", 1_000, 1_000, "user"));
        var (first, again) = (await engine.Throttle.AcquireAsync(Identified("sale-1042", 600)), await engine.Throttle.AcquireAsync(Identified("sale-1042", 600)));
        var computed = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"api:{new Guid(SHA256.HashData("sale-1042"u8).AsSpan(0, 16)):N}:1"));

        Assert.Null(await SettleAsync(engine, computed, 0));

        Assert.Equal((false, true), (first.IsRepeated, again.IsRepeated));
        await HoldsAsync(engine, "api", 400);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Hold_SettledInOtherTerms_IsAnErrorAndStaysOpen(bool isPriced)
    {
        await using var engine = await StartAsync(LimitBy.Credits("api", 1_000, 1_000, "user") with { Cost = isPriced ? Cost.Of("input") : Cost.One });
        var hold = await engine.Throttle.HoldAsync(new([("user", "1"), ("input", "70")], isPriced ? 1 : 70));

        await Assert.ThrowsAsync<ArgumentException>(async () => await hold.SettleAsync(attributes: [("input_tokens", "900")]));

        await (isPriced ? hold.SettleAsync(attributes: [("input", "900")]) : hold.SettleAsync(900));
        await HoldsAsync(engine, "api", 100);
    }

    [Fact]
    public async Task Hold_EstimatedAtNothing_ChargesItsRealCost()
    {
        await using var engine = await StartAsync(LimitBy.Credits("api", 1_000, 1_000, "user"));
        var hold = await engine.Throttle.HoldAsync(new([("user", "1")], 0));

        Assert.True((await engine.Throttle.AcquireAsync(new([("user", "1")], 0) { Id = hold.Id })).IsRepeated);
        await hold.SettleAsync(300);

        await HoldsAsync(engine, "api", 700);
    }
}
