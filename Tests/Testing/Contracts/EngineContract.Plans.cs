using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Rules whose limit depends on the plan of the caller.</content>
public abstract partial class EngineContract
{
    /// <summary>5 permits an hour, 20 for the plan pro, no limit for staff, and nothing for those whose account has ended.</summary>
    private static readonly Rule ByPlan = LimitBy.TokenBucket("api", 5, "5/h", "user") with
    {
        Plans = new("plan", [new("pro", Hourly(20)), new("staff", new UnlimitedSpec()), new("ended", new BlockSpec("Your account has ended."))]),
    };

    private static TokenBucketSpec Hourly(long permits) => new(permits, new(permits, TimeSpan.TicksPerHour));

    private static Attributes CallerOf(string? plan, string user = "1") => plan is null ? [("user", user)] : [("user", user), ("plan", plan)];

    [Theory]
    [InlineData(null, 5L, 4L)]
    [InlineData("free", 5L, 4L)]
    [InlineData("Pro", 5L, 4L)]
    [InlineData("pro", 20L, 19L)]
    [InlineData("staff", Limits.MaxPermits, Limits.MaxPermits)]
    [InlineData("ended", 0L, 0L)]
    public async Task Plan_EachValue_HasItsLimit(string? plan, long limit, long remaining)
    {
        await using var engine = await StartAsync(ByPlan);

        var peeked = await engine.Throttle.PeekAsync(new(CallerOf(plan)));
        var decision = await engine.Throttle.AcquireAsync(CallerOf(plan));
        var each = await engine.Throttle.ReserveEachAsync([.. Enumerable.Range(0, 6).Select(i => new ThrottleRequest(CallerOf(plan, $"{i}")))]);

        Assert.Equal((plan is not "ended", limit, remaining), (decision.IsAllowed, decision.Limit, decision.Remaining));
        Assert.Equal((decision.IsAllowed, limit), (peeked.IsAllowed, peeked.Limit));
        Assert.Equal(plan is "pro" ? Hourly(20) : plan is "staff" ? new UnlimitedSpec() : plan is "ended" ? new BlockSpec("Your account has ended.") : Hourly(5), decision.Rule!.Limit);
        Assert.All(each, one => Assert.Equal((decision.IsAllowed, limit), (one.IsAllowed, one.Limit)));
    }

    [Theory]
    [InlineData("free", "pro", 18)]
    [InlineData("pro", "free", 4)]
    [InlineData("staff", "free", 4)]
    [InlineData("staff", "pro", 18)]
    public async Task Plan_ChangesInABatchAfterARefusal_AnswersAsOneAfterTheOther(string first, string second, long cost)
    {
        await using var engine = await StartAsync(ByPlan, LimitBy.TokenBucket("gate", 1, "1/h", "gate"));
        static ThrottleRequest[] Of(string user, string first, string second, long cost) =>
        [
            new([("user", user), ("plan", first), ("gate", user)], 3),
            new(CallerOf(second, user), cost),
            new(CallerOf(first, user), 2),
        ];
        var inTurn = new List<Decision>();
        foreach (var request in Of("in turn", first, second, cost))
        {
            inTurn.Add(await engine.Throttle.ReserveAsync(request));
        }

        var together = await engine.Throttle.ReserveEachAsync(Of("together", first, second, cost));

        Assert.Equal((false, true), (together[0].IsAllowed, together[1].IsAllowed));
        Assert.Equal(inTurn.Select(one => (one.IsAllowed, one.Limit, one.Remaining)), together.Select(one => (one.IsAllowed, one.Limit, one.Remaining)));
    }

    [Theory]
    [InlineData(OnChange.CarryOver, 2, 2)]
    [InlineData(OnChange.Proportional, 8, 2)]
    [InlineData(OnChange.Additive, 17, 5)]
    [InlineData(OnChange.KeepUse, 17, 2)]
    [InlineData(OnChange.Reset, 20, 5)]
    public async Task Plan_OfAKeyThatMoves_CarriesOverAsTheRuleSays(OnChange onChange, long asPro, long back)
    {
        await using var engine = await StartAsync(ByPlan with { OnChange = onChange });
        await engine.Throttle.AcquireAsync(CallerOf("free"), cost: 3);

        // A look, an exception and a wrong spelling leave the bucket alone.
        Assert.Equal(asPro, (await engine.Throttle.PeekAsync(new(CallerOf("pro"), 0))).Remaining);
        Assert.True((await engine.Throttle.AcquireAsync(CallerOf("staff"), cost: 100)).IsAllowed);
        Assert.Equal(2, (await engine.Throttle.AcquireAsync(CallerOf("PRO"), cost: 0)).Remaining);

        var moved = await engine.Throttle.AcquireAsync(CallerOf("pro"));
        Assert.Equal((asPro - 1, 20L), (moved.Remaining, moved.Limit));
        Assert.Equal(asPro - 1, (await engine.Throttle.InspectAsync("api", "1"))?.Limiter.Remaining);
        Assert.True(await engine.Throttle.ReturnAsync(moved));

        Assert.Equal(back, (await engine.Throttle.AcquireAsync(CallerOf(null), cost: 1)).Remaining + 1);
    }

    [Fact]
    public async Task Plan_OfACallerThatNamesTheBucket_IsKept()
    {
        await using var engine = await StartAsync(ByPlan);
        await engine.Throttle.AcquireAsync(CallerOf("pro"));
        ThrottleRequest byKey = new([]) { Rule = "api", Key = "1" };

        Assert.Equal((18L, 20L), await engine.Throttle.AcquireAsync(byKey) is var taken ? (taken.Remaining, taken.Limit) : default);
        Assert.Equal(19, (await engine.Throttle.ReturnAsync(byKey)).Remaining);
        Assert.True(await engine.Throttle.ResetAsync("api", "1"));
        Assert.Equal(4, (await engine.Throttle.AcquireAsync(new ThrottleRequest([("plan", "free")]) { Rule = "api", Key = "1" })).Remaining);
    }

    [Fact]
    public async Task Plan_WithLeases_LimitsWhatRunsAndTakesThemBack()
    {
        await using var engine = await StartAsync(LimitBy.Unlimited("jobs", "user") with
        {
            Plans = new("plan", [new("free", new ConcurrencySpec(1, TimeSpan.TicksPerMinute)), new("pro", new ConcurrencySpec(3, TimeSpan.TicksPerMinute))]),
        });
        var first = await engine.Throttle.AcquireAsync(CallerOf("free"));
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("free"))).IsAllowed);

        var second = await engine.Throttle.AcquireAsync(CallerOf("pro"));
        Assert.Equal((true, 1L), (second.IsAllowed, second.Remaining));

        Assert.True(await engine.Throttle.EndLeaseAsync(first.Lease!));
        Assert.NotNull(await engine.Throttle.RenewLeaseAsync(second.Lease!));
        Assert.True(await engine.Throttle.EndLeaseAsync(second.Lease!));
        Assert.Equal(3, (await engine.Throttle.PeekAsync(new(CallerOf("pro"), 0))).Remaining);
    }

    [Fact]
    public async Task Plan_ThatChangesWhileSomebodyWaits_ServesTheWaitingCaller()
    {
        await using var engine = await StartAsync(ByPlan);
        await engine.Throttle.AcquireAsync(CallerOf("free"), cost: 5);
        var waiting = engine.Throttle.AcquireAsync(CallerOf("free"), maxWait: TimeSpan.FromHours(1)).AsTask();
        await engine.SettleAsync();

        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"))).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.True((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
    }

    [Fact]
    public async Task Plans_ThatAreEdited_KeepWhatTheirCallersHaveUsed()
    {
        await using var engine = await StartAsync(ByPlan);
        await engine.Throttle.AcquireAsync(CallerOf("pro", "1"), cost: 17);
        await engine.Throttle.AcquireAsync(CallerOf(null, "2"), cost: 4);

        await engine.Rules.ReplaceAsync([ByPlan with { Plans = new("plan", [new("new", Hourly(7)), new("pro", Hourly(30))]) }]);
        Assert.Equal((2L, 30L), await engine.Throttle.AcquireAsync(CallerOf("pro", "1")) is var pro ? (pro.Remaining, pro.Limit) : default);
        Assert.Equal((0L, 7L), await engine.Throttle.AcquireAsync(CallerOf("new", "2")) is var other ? (other.Remaining, other.Limit) : default);

        await engine.Rules.ReplaceAsync([ByPlan with { Plans = null }]);
        Assert.Equal((1L, 5L), await engine.Throttle.AcquireAsync(CallerOf("pro", "1")) is var plain ? (plain.Remaining, plain.Limit) : default);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("new", "2"))).IsAllowed);
    }

    [Fact]
    public async Task Plans_OfDifferentAlgorithms_KeepWhatIsLeft()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 5, "5/h", "user") with
        {
            Plans = new("plan", [new("pro", new FixedWindowSpec(20, TimeSpan.TicksPerHour))]),
        });
        await engine.Throttle.AcquireAsync(CallerOf("free"), cost: 3);

        Assert.Equal((1L, 20L), await engine.Throttle.AcquireAsync(CallerOf("pro")) is var pro ? (pro.Remaining, pro.Limit) : default);
        Assert.Equal((0L, 5L), await engine.Throttle.AcquireAsync(CallerOf("free")) is var free ? (free.Remaining, free.Limit) : default);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"))).IsAllowed);
    }

    [Theory]
    [InlineData("prepaid", OnChange.CarryOver)]
    [InlineData("prepaid", OnChange.KeepUse)]
    [InlineData("jobs", OnChange.KeepUse)]
    public async Task Plans_InACycleThroughABalanceOrLeases_AreNotRefilled(string detour, OnChange onChange)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 5, "5/10s", "user") with
        {
            OnChange = onChange,
            Plans = new("plan",
            [
                new("pro", new TokenBucketSpec(20, new(20, TimeSpan.TicksPerMinute))),
                new("prepaid", new CreditsSpec(10, 10)),
                new("jobs", new ConcurrencySpec(3, TimeSpan.TicksPerSecond)),
            ]),
        });
        Assert.True((await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 20)).IsAllowed);

        for (var cycle = 0; cycle < 3; cycle++)
        {
            await engine.Throttle.AcquireAsync(CallerOf(detour));
            Assert.False((await engine.Throttle.AcquireAsync(CallerOf("free"))).IsAllowed);
            Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"))).IsAllowed);
        }

        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.True((await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 20)).IsAllowed);
    }

    [Fact]
    public async Task Plans_OfARuleThatHadNone_KeepWhatTheirCallersHaveUsed()
    {
        await using var engine = await StartAsync(ByPlan with { Plans = null });
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 3);

        await engine.Rules.ReplaceAsync([ByPlan]);

        Assert.Equal((1L, 20L), await engine.Throttle.AcquireAsync(CallerOf("pro")) is var pro ? (pro.Remaining, pro.Limit) : default);
    }

    [Fact]
    public async Task Plan_OfARequestThatAnotherRuleRefuses_IsKept()
    {
        await using var engine = await StartAsync(ByPlan, LimitBy.TokenBucket("gate", 1, "1/h", "gate"));
        await engine.Throttle.AcquireAsync([("user", "1"), ("plan", "free"), ("gate", "a")]);

        Assert.False((await engine.Throttle.AcquireAsync([("user", "1"), ("plan", "pro"), ("gate", "a")])).IsAllowed);

        var byKey = await engine.Throttle.AcquireAsync(new ThrottleRequest([]) { Rule = "api", Key = "1" });
        Assert.Equal((3L, 20L), (byKey.Remaining, byKey.Limit));
    }

    [Theory]
    [InlineData("return")]
    [InlineData("return with an id")]
    [InlineData("settlement")]
    [InlineData("cancelled hold")]
    public async Task Plan_OfARequestThatEndsAfterAnUpgrade_DoesNotComeBack(string ending)
    {
        await using var engine = await StartAsync(ByPlan with { OnChange = OnChange.Reset });
        var request = new ThrottleRequest(CallerOf("free"), 2);
        var early = await engine.Throttle.AcquireAsync(ending is "return" ? request : request with { Id = new("order") });
        await using var hold = await engine.Throttle.HoldAsync(request);
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 20);

        await (ending switch
        {
            "settlement" => hold.SettleAsync(1).AsTask(),
            "cancelled hold" => hold.DisposeAsync().AsTask(),
            _ => engine.Throttle.ReturnAsync(early).AsTask(),
        });

        Assert.Equal(20, (await engine.Throttle.InspectAsync("api", "1"))?.Limiter.Limit);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 3)).IsAllowed);
    }

    [Fact]
    public async Task Plan_OfAWaitingCallerThatLeavesAfterAnUpgrade_DoesNotComeBack()
    {
        await using var engine = await StartAsync(ByPlan with { OnChange = OnChange.KeepUse });
        using var cancel = new CancellationTokenSource();
        await engine.Throttle.AcquireAsync(CallerOf("free"), cost: 5);
        var waiting = engine.Throttle.AcquireAsync(new(CallerOf("free")) { MaxWait = TimeSpan.FromHours(1) }, cancel.Token).AsTask();
        await engine.SettleAsync();
        await engine.Throttle.AcquireAsync(CallerOf("pro"));

        await cancel.CancelAsync();
        await Task.WhenAny(waiting);
        await engine.SettleAsync();

        Assert.Equal(20, (await engine.Throttle.InspectAsync("api", "1"))?.Limiter.Limit);
    }

    [Fact]
    public async Task Plan_AmongOtherRules_TakesFromAllOrNone()
    {
        await using var engine = await StartAsync(ByPlan, LimitBy.TokenBucket("all", 6, "6/h"));

        Assert.Equal(("all", 0L), await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 6) is var taken ? (taken.Rule?.Id, taken.Remaining) : default);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("pro"))).IsAllowed);
        Assert.Equal(14, (await engine.Throttle.InspectAsync("api", "1"))?.Limiter.Remaining);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("prepaid")]
    public async Task Purchase_OfASubscriber_LeavesItsPlan(string? named)
    {
        var rule = ByPlan with { Plans = new("plan", [new("pro", Hourly(10_000)), new("prepaid", Paid.Limit)]) };
        await using var engine = await StartAsync(rule);
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 9_000);

        await engine.Throttle.RunAsync("api", "1", new CreditOp(100, "order") { Plan = named });
        await engine.Throttle.ReturnAsync(new ThrottleRequest(default, 3_000) { Rule = "api", Key = "1" });

        Assert.Equal(4_000, (await engine.Throttle.InspectAsync("api", "1"))?.Limiter.Remaining);
        Assert.Equal(99, (await engine.Throttle.AcquireAsync(CallerOf("prepaid"))).Remaining);
    }
}
