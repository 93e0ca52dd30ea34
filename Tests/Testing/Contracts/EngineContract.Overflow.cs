using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A rule that lacks permits lets another one pay.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Allowance = LimitBy.SlidingLog("api", 10, "2m", "user") with { Overflow = "wallet" };
    private static readonly Rule LongAllowance = LimitBy.SlidingLog("api", 10, "1d", "user") with { Overflow = "wallet" };
    private static readonly Rule SmallAllowance = LimitBy.SlidingLog("day", 5, "1d", "user") with { Overflow = "wallet" };
    private static readonly Rule TopUp = LimitBy.Credits("wallet", 1000, 100, "user") with { Cost = new(2) };

    [Theory]
    [InlineData(4, null, 0, 100)]
    [InlineData(5, "wallet", 4, 90)]
    [InlineData(50, "wallet", 4, 0)]
    public async Task Overflow_AroundTheRestOfTheQuota_OneRulePaysAll(long cost, string? payer, long quota, long balance)
    {
        await using var engine = await StartAsync(TopUp, Allowance);
        await engine.Throttle.AcquireAsync(Spend(6));

        var peeked = await engine.Throttle.PeekAsync(Spend(cost));
        var decision = await engine.Throttle.AcquireAsync(Spend(cost));

        Assert.Equal((true, payer, payer ?? "api"), (decision.IsAllowed, decision.PaidBy, decision.Rule!.Id));
        Assert.All(decision.Rules, rule => Assert.True(rule.IsAllowed));
        Assert.Equal(decision.Rules.Select(rule => $"{rule} {rule.PaidBy}"), peeked.Rules.Select(rule => $"{rule} {rule.PaidBy}"));
        Assert.Equal((quota, balance), await LevelsAsync(engine));
    }

    [Fact]
    public async Task Overflow_OfEachAlgorithm_BeginsWhenThePermitsEnd()
    {
        Rule[] rules = [.. HeldRules.Values.Where(rule => rule.Limit is not (ConcurrencySpec or SpacingSpec or QueueSpec))];
        await using var engine = await StartAsync([TopUp, .. rules.Select(rule => rule with { Overflow = "wallet" })]);

        foreach (var rule in rules)
        {
            Assert.Null((await engine.Throttle.AcquireAsync(Spend(100) with { Rule = rule.Id })).PaidBy);
            Assert.Equal("wallet", (await engine.Throttle.AcquireAsync(Spend(1) with { Rule = rule.Id })).PaidBy);
            Assert.Equal("wallet", (await engine.Throttle.AcquireAsync(Spend(1, rule.Id) with { Rule = rule.Id })).PaidBy);
        }
    }

    [Theory]
    [InlineData("1m", "wallet", 60, null)]
    [InlineData("3m", "api", 120, null)]
    [InlineData("1m", "wallet", 60, "job")]
    [InlineData("3m", "api", 120, "job")]
    public async Task Overflow_BothRefuse_TheEarlierTimeCounts(string window, string first, int seconds, string? id)
    {
        await using var engine = await StartAsync(Allowance, LimitBy.SlidingLog("wallet", 10, window, "user"));
        var wait = TimeSpan.FromSeconds(seconds);
        await engine.Throttle.AcquireAsync(Spend(10));
        var overflowed = await engine.Throttle.ReserveAsync(Spend(10) with { MaxWait = TimeSpan.FromMinutes(2) });
        Assert.Equal(("wallet", TimeSpan.Zero), (overflowed.PaidBy, overflowed.Delay));

        var refused = await engine.Throttle.ReserveAsync(Spend(1, id) with { MaxWait = wait - TimeSpan.FromMilliseconds(1) });
        var peeked = await engine.Throttle.PeekAsync(Spend(1) with { MaxWait = wait });
        var reserved = await engine.Throttle.ReserveAsync(Spend(1, id) with { MaxWait = wait });

        Assert.Equal((false, first, wait, null), (refused.IsAllowed, refused.Rule!.Id, refused.RetryAfter, refused.PaidBy));
        Assert.All([peeked, reserved], one => Assert.Equal((true, first, wait), (one.IsAllowed, one.Rule!.Id, one.Delay)));
    }

    [Theory]
    [InlineData("block")]
    [InlineData("pause")]
    [InlineData("target off")]
    [InlineData("target in shadow")]
    [InlineData("target without a price")]
    [InlineData("target too small")]
    [InlineData("another rule")]
    [InlineData("shadow")]
    public async Task Overflow_WithAnObstacle_NobodyPays(string obstacle)
    {
        var target = obstacle switch
        {
            "target off" => TopUp with { Mode = RuleMode.Off },
            "target in shadow" => TopUp with { Mode = RuleMode.Shadow },
            "target without a price" => TopUp with { Cost = Cost.Of("tokens") },
            "target too small" => TopUp with { Cost = new(10) },
            _ => TopUp,
        };
        var rate = LimitBy.TokenBucket("rate", obstacle == "another rule" ? 10 : 100, "1/s", "user");
        var isShadow = obstacle == "shadow";
        await using var engine = await StartAsync(isShadow ? Allowance with { Mode = RuleMode.Shadow } : Allowance, target, rate);
        await (obstacle switch
        {
            "block" => OverrideAsync(engine, "ann", new BlockSpec()),
            "pause" => engine.Throttle.PauseAsync(Spend(1) with { Rule = "api" }, TimeSpan.FromSeconds(5)).AsTask(),
            _ => Task.CompletedTask,
        });

        Assert.Equal(isShadow, (await engine.Throttle.PeekAsync(Spend(11))).IsAllowed);
        Assert.Equal(isShadow, (await engine.Throttle.AcquireAsync(Spend(11))).IsAllowed);
        Assert.Equal(isShadow, (await engine.Throttle.AcquireAsync(Spend(11, "job"))).IsAllowed);

        Assert.Equal(100, await WalletAsync(engine.Throttle));
        var level = (await engine.Throttle.InspectAsync("rate", "ann"))!.Value.Limiter;
        Assert.Equal(isShadow ? 22 : 0, level.Limit - level.Remaining);
    }

    [Fact]
    public async Task Overflow_InABatchAlongAChain_FillsTheRulesInOrder()
    {
        var bonus = LimitBy.Credits("bonus", 10, 10, "user") with { Overflow = "wallet" };
        var watching = LimitBy.SlidingLog("watching", 100, "2m", "user") with { Mode = RuleMode.Shadow };
        await using var engine = await StartAsync(Allowance with { Overflow = "bonus" }, bonus, TopUp, watching);

        var all = await engine.Throttle.ReserveEachAsync([Spend(10), Spend(10), Spend(50), Spend(1) with { Rule = "wallet" }, Spend(1)]);

        Assert.Equal([null, "bonus", "wallet", null, null], all.Select(decision => decision.PaidBy));
        Assert.Equal([true, true, true, false, false], all.Select(decision => decision.IsAllowed));
        Assert.Equal(30, all[2].Rules[^1].Limiter.Remaining);
    }

    [Theory]
    [InlineData(11, 11)]
    [InlineData(7, 11)]
    public async Task Overflow_OfTwoRulesIntoOne_PaysOnce(long held, long used)
    {
        await using var engine = await StartAsync(Allowance, SmallAllowance, TopUp);

        var decision = await engine.Throttle.AcquireAsync(Spend(held, "job"));
        await engine.Throttle.SettleAsync(decision.Hold!, used);
        Assert.Equal(78, await WalletAsync(engine.Throttle));

        await engine.Throttle.ReturnAsync(RefundOf(used, "job"));
        Assert.Equal((10, 100), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData("time")]
    [InlineData("reset")]
    [InlineData("edit")]
    public async Task Overflow_RepeatedWhenTheQuotaHasRoom_PaysOnce(string by)
    {
        await using var engine = await StartAsync(Allowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(10));
        await engine.Throttle.AcquireAsync(Spend(5, "job"));
        await (by == "reset"
            ? engine.Throttle.RunAsync("api", "ann", new ResetOp()).AsTask()
            : engine.AdvanceAsync(TimeSpan.FromMinutes(2)));
        if (by == "edit")
        {
            await engine.Rules.ReplaceAsync([Allowance, TopUp with { Mode = RuleMode.Off }]);
        }

        var again = await engine.Throttle.AcquireAsync(Spend(5, "job"));

        Assert.Equal((true, true, "wallet"), (again.IsAllowed, again.IsRepeated, again.PaidBy));
        Assert.Equal((10, 90), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData("cancel")]
    [InlineData("return")]
    [InlineData("refund")]
    [InlineData("refund to the quota")]
    public async Task Overflow_GivenBack_ReachesThePayerAndFreesTheId(string way)
    {
        await using var engine = await StartAsync(Allowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(6));
        var held = await engine.Throttle.AcquireAsync(Spend(5, "job"));

        for (var time = 0; time < 2; time++)
        {
            await (way switch
            {
                "cancel" => (Task)engine.Throttle.SettleAsync(held.Hold!, 0).AsTask(),
                "return" => engine.Throttle.ReturnAsync(held).AsTask(),
                _ => engine.Throttle.ReturnAsync(RefundOf(5, "job") with { Rule = way == "refund" ? null : "api" }).AsTask(),
            });
            Assert.Equal((4, 100), await LevelsAsync(engine));
        }

        await engine.Throttle.AcquireAsync(Spend(4, "job"));
        Assert.Equal((0, 100), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData(10, 100, 0)]
    [InlineData(11, 98, 0)]
    [InlineData(60, 0, 0)]
    [InlineData(61, 0, 2)]
    public async Task Overflow_SettledAboveTheQuota_TheTargetPaysTheExcessOnce(long cost, long balance, long uncharged)
    {
        await using var engine = await StartAsync(Allowance, TopUp);
        var held = await engine.Throttle.AcquireAsync(Spend(5, "job"));

        foreach (var named in new[] { cost, cost, cost + 9 })
        {
            var settled = await engine.Throttle.SettleAsync(held.Hold!, named);
            Assert.Equal(uncharged, settled.Sum(rule => rule.Settlement!.Value.Uncharged));
            Assert.True((await engine.Throttle.AcquireAsync(Spend(5, "job"))).IsRepeated);
            Assert.Equal((0, balance), await LevelsAsync(engine));
        }
    }

    [Theory]
    [InlineData(3, 0, 98)]
    [InlineData(4, 0, 100)]
    [InlineData(5, 1, 100)]
    [InlineData(14, 10, 100)]
    public async Task Overflow_RefundAfterAnExcess_ReturnsTheExcessFirst(long refunded, long quota, long balance)
    {
        await using var engine = await StartAsync(Allowance, TopUp);
        var held = await engine.Throttle.AcquireAsync(Spend(5, "job"));
        await engine.Throttle.SettleAsync(held.Hold!, 14);

        Assert.False((await engine.Throttle.ReturnAsync(RefundOf(refunded, "job"))).IsRepeated);
        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(refunded, "job"))).IsRepeated);
        await engine.Throttle.SettleAsync(held.Hold!, 14);

        Assert.Equal((quota, balance), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData(14, 10, 100)]
    [InlineData(20, 10, 100)]
    [InlineData(7, 3, 100)]
    [InlineData(3, 0, 98)]
    public async Task Overflow_RefundAfterASettlementInTheNextWindow_ReachesThatWindow(long refunded, long quota, long balance)
    {
        await using var engine = await StartAsync(LimitBy.FixedWindow("api", 10, "2m", "user") with { Overflow = "wallet" }, TopUp);
        var held = await engine.Throttle.AcquireAsync(Spend(6, "job"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        await engine.Throttle.SettleAsync(held.Hold!, 20);
        Assert.Equal((0, 92), await LevelsAsync(engine));

        await engine.Throttle.ReturnAsync(RefundOf(refunded, "job"), held.At);
        await engine.Throttle.ReturnAsync(RefundOf(refunded, "job"), held.At);

        Assert.Equal((quota, balance), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("redirected")]
    [InlineData("target matches")]
    [InlineData("target renamed")]
    public async Task Overflow_RepeatedAfterAnEdit_FindsTheFormerPayer(string edit)
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(11, "job"));
        var payer = await EditOverflowAsync(engine, edit);

        var again = await engine.Throttle.AcquireAsync(Spend(11, "job"));

        Assert.Equal((true, true, payer), (again.IsAllowed, again.IsRepeated, again.PaidBy));
        Assert.Equal("10 78 100", await LevelsOfAsync(engine, "api", payer, "spare"));
        await engine.Throttle.SettleAsync(again.Hold!, 0);
        Assert.Equal("10 100 100", await LevelsOfAsync(engine, "api", payer, "spare"));
        Assert.Equal(edit == "redirected" ? "spare" : null, (await engine.Throttle.AcquireAsync(Spend(11, "job"))).PaidBy);
    }

    [Fact]
    public async Task Overflow_RepeatedAfterThePayerWasRemoved_StaysPaid()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(11, "job"));
        await EditOverflowAsync(engine, "target removed");

        Assert.True((await engine.Throttle.AcquireAsync(Spend(11, "job"))).IsAllowed);

        Assert.Equal("10 100", await LevelsOfAsync(engine, "api", "spare"));
    }

    [Theory]
    [InlineData("removed", 11)]
    [InlineData("redirected", 11)]
    [InlineData("target renamed", 11)]
    [InlineData("target matches", 11)]
    [InlineData("target matches", 5)]
    public async Task Overflow_RefundAfterAnEdit_FindsTheFormerPayer(string edit, long cost)
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(cost, "job"));
        var payer = await EditOverflowAsync(engine, edit);

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(cost, "job"), paid.At)).IsReturned);
        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(cost, "job"))).IsRepeated);

        Assert.Equal("10 100 100", await LevelsOfAsync(engine, "api", payer, "spare"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(120)]
    public async Task Overflow_RefundAfterThePayerWasRemoved_IsRefused(int minutes)
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(11, "job"));
        await EditOverflowAsync(engine, "target removed");
        await engine.AdvanceAsync(TimeSpan.FromMinutes(minutes));

        await RefusalOfAsync(engine, RefundOf(11, "job"), paid.At);
        var refusal = await RefusalOfAsync(engine, RefundOf(11, "job", "wallet"), paid.At);
        ApprovedMessages.Expect("payer removed", refusal);
    }

    [Fact]
    public async Task Overflow_RefundAfterAnUnusedTargetWasRemoved_ReachesTheNewOne()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        await EditOverflowAsync(engine, "target removed");
        await engine.Throttle.AcquireAsync(Spend(11, "job"));

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(11, "job"))).IsReturned);

        Assert.Equal("10 100", await LevelsOfAsync(engine, "api", "spare"));
    }

    [Fact]
    public async Task Overflow_RedirectedFromATargetThatNowMatches_ChargesAndRefundsBoth()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        await engine.Rules.ReplaceAsync([Allowance with { Overflow = "spare" }, TopUp, TopUp with { Id = "spare" }]);
        await engine.AdvanceAsync(Moment);
        await engine.Throttle.AcquireAsync(Spend(11, "job"));

        Assert.Equal("spare", (await engine.Throttle.AcquireAsync(Spend(11, "job"))).PaidBy);
        Assert.Equal("78 78", await LevelsOfAsync(engine, "wallet", "spare"));
        await engine.Throttle.ReturnAsync(RefundOf(11, "job"));
        Assert.Equal("100 100", await LevelsOfAsync(engine, "wallet", "spare"));
    }

    [Fact]
    public async Task Overflow_LateRefundsAroundItsRemoval_FollowTheirInstants()
    {
        await using var engine = await StartEarlierAsync(LongAllowance, TopUp);
        var before = await engine.Throttle.AcquireAsync(Spend(11, "before"));
        await engine.AdvanceAsync(Moment);
        await engine.Rules.ReplaceAsync([LongAllowance with { Overflow = null }, TopUp]);
        await engine.AdvanceAsync(Moment);
        var after = await engine.Throttle.AcquireAsync(Spend(5, "after"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(10));

        var refusal = await RefusalOfAsync(engine, RefundOf(5, "after"), at: null);
        ApprovedMessages.Expect("former payer matches", refusal);
        await engine.Throttle.ReturnAsync(RefundOf(11, "before"), before.At);
        Assert.Equal((5, 90), await LevelsAsync(engine));
        await engine.Throttle.ReturnAsync(RefundOf(5, "after"), after.At);
        Assert.Equal((10, 100), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData(5, null)]
    [InlineData(5, "api")]
    [InlineData(11, null)]
    [InlineData(11, "api")]
    public async Task Overflow_RefundOfAForgottenRequest_MustNameThePayer(long cost, string? rule)
    {
        await using var engine = await StartEarlierAsync(LongAllowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(20));
        var paid = await engine.Throttle.AcquireAsync(Spend(cost, "job"));
        await engine.AdvanceAsync(TimeSpan.FromHours(2));
        var refund = RefundOf(cost, "job") with { Rule = rule };

        ApprovedMessages.Expect("payer in doubt", await RefusalOfAsync(engine, refund, paid.At));
        Assert.Contains("paidBy", await RefusalOfAsync(engine, refund, at: null), StringComparison.Ordinal);
        var refusal = await RefusalOfAsync(engine, RefundOf(cost, "job", "other") with { Rule = rule }, paid.At);
        ApprovedMessages.Expect("payer outside the chain", refusal);
        var stated = refund with { Id = new("job") { PaidBy = paid.PaidBy ?? paid.Rule!.Id } };
        Assert.True((await engine.Throttle.ReturnAsync(stated, paid.At)).IsReturned);

        foreach (var payer in new[] { null, "api", "wallet" })
        {
            Assert.True((await engine.Throttle.ReturnAsync(RefundOf(cost, "job", payer), paid.At)).IsRepeated);
        }

        Assert.Equal((10, 60), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData("balance", true)]
    [InlineData("open window", true)]
    [InlineData("closed window", false)]
    [InlineData("rate", false)]
    [InlineData("unlimited", false)]
    public async Task Overflow_LateRefundWithAFreshTarget_PaysOnlyIfUseWouldShow(string kind, bool isCertain)
    {
        var target = kind switch
        {
            "balance" => TopUp,
            "open window" => LimitBy.SlidingLog("wallet", 100, "11m", "user"),
            "closed window" => LimitBy.SlidingLog("wallet", 100, "10m", "user"),
            "rate" => LimitBy.TokenBucket("wallet", 100, "1/s", "user"),
            _ => TopUp with { Limit = new UnlimitedSpec() },
        };
        await using var engine = await StartEarlierAsync(LongAllowance, target);
        var paid = await engine.Throttle.AcquireAsync(Spend(5, "job"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(10));

        var error = await Record.ExceptionAsync(async () => await engine.Throttle.ReturnAsync(RefundOf(5, "job"), paid.At));

        Assert.Equal(!isCertain, error is ArgumentException);
        Assert.Equal(isCertain ? "10" : "5", await LevelsOfAsync(engine, "api"));
    }

    [Theory]
    [InlineData(5, "wallet")]
    [InlineData(11, "api")]
    public async Task Overflow_RefundOfAKnownRequest_OverrulesTheNamedPayer(long cost, string named)
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(cost, "job"));

        await engine.Throttle.ReturnAsync(RefundOf(cost, "job", named), paid.At);

        Assert.Equal((10, 100), await LevelsAsync(engine));
    }

    [Fact]
    public async Task Overflow_LateRefundOfAReusedId_IgnoresTheEarlierPayer()
    {
        await using var engine = await StartEarlierAsync(LongAllowance, TopUp);
        foreach (var cost in new[] { 11, 5 })
        {
            var paid = await engine.Throttle.AcquireAsync(Spend(cost, "job"));
            await engine.AdvanceAsync(TimeSpan.FromHours(2));
            await engine.Throttle.ReturnAsync(RefundOf(cost, "job", paid.PaidBy ?? "api"), paid.At);
            await engine.AdvanceAsync(Moment);

            Assert.Equal((10, 100), await LevelsAsync(engine));
        }
    }

    [Fact]
    public async Task Overflow_LateRefundToASharedTarget_IsRefused()
    {
        await using var engine = await StartEarlierAsync(LongAllowance, SmallAllowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(7, "job"));
        await engine.Throttle.AcquireAsync(Spend(2, "small"));
        await engine.AdvanceAsync(TimeSpan.FromHours(2));

        var refusal = await RefusalOfAsync(engine, RefundOf(7, "job", "wallet"), paid.At);
        ApprovedMessages.Expect("shared payer", refusal);
        await engine.Throttle.ReturnAsync(RefundOf(2, "small", "day"), paid.At);

        Assert.Equal("3 5 86", await LevelsOfAsync(engine, "api", "day", "wallet"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("wallet")]
    public async Task Overflow_RefundThatOnlyASharedTargetKnows_NeedsOneRefundEach(string? paidBy)
    {
        await using var engine = await StartEarlierAsync(LongAllowance, SmallAllowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(7, "job"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(10));

        var error = await Record.ExceptionAsync(async () => await engine.Throttle.ReturnAsync(RefundOf(7, "job", paidBy), paid.At));

        Assert.Equal("3 5 86", await LevelsOfAsync(engine, "api", "day", "wallet"));
        Assert.IsAssignableFrom<ArgumentException>(error);
        await engine.Throttle.ReturnAsync(RefundOf(7, "first", "api") with { Rule = "api" }, paid.At);
        await engine.Throttle.ReturnAsync(RefundOf(7, "second", "wallet") with { Rule = "wallet" }, paid.At);
        Assert.Equal("10 5 100", await LevelsOfAsync(engine, "api", "day", "wallet"));
    }

    [Theory]
    [InlineData(7, 7, "10 5 100")]
    [InlineData(7, 3, "6 5 92")]
    [InlineData(11, 11, "10 5 100")]
    [InlineData(11, 3, "10 5 84")]
    public async Task Overflow_RefundToASharedTargetRepeatedLate_CountsOnce(long cost, long refund, string levels)
    {
        await using var engine = await StartEarlierAsync(LongAllowance, SmallAllowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(cost, "job"));
        await engine.Throttle.ReturnAsync(RefundOf(refund, "job"), paid.At);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(10));

        var again = await engine.Throttle.ReturnAsync(RefundOf(refund, "job"), paid.At);

        Assert.True(again.IsRepeated);
        Assert.Equal(levels, await LevelsOfAsync(engine, "api", "day", "wallet"));
    }

    [Fact]
    public async Task Overflow_LateRefundToATargetSharedWithAShadowRule_Pays()
    {
        await using var engine = await StartEarlierAsync(LongAllowance with { Mode = RuleMode.Shadow }, SmallAllowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(7, "job"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(10));

        await engine.Throttle.ReturnAsync(RefundOf(7, "job"), paid.At);

        Assert.Equal(100, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Overflow_RefundWithoutThePriceOfThePayer_IsRefused()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp with { Cost = Cost.Of("tokens") });
        var paid = await engine.Throttle.AcquireAsync(Spend(11, "job") with { Attributes = [("user", "ann"), ("tokens", "3")] });

        var refusal = await RefusalOfAsync(engine, RefundOf(11, "job") with { Rule = "api", Key = "ann" }, paid.At);

        ApprovedMessages.Expect("payer without a price", refusal);
    }

    [Fact]
    public async Task Overflow_RefundByRuleWithoutAnId_GoesToThatRule()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        await engine.Throttle.AcquireAsync(Spend(10));
        var paid = await engine.Throttle.AcquireAsync(Spend(10));

        await engine.Throttle.ReturnAsync(new(default, 3) { Rule = "api", Key = "ann" }, paid.At);

        Assert.Equal((3, 80), await LevelsAsync(engine));
    }

    [Theory]
    [InlineData("log", 1)]
    [InlineData("log", 2)]
    [InlineData("sliding", 2)]
    [InlineData("sliding", 4)]
    [InlineData("fixed", 2)]
    public async Task Refund_OfAHoldThatWasSettledHigherLater_ReturnsBothCharges(string kind, int minutes)
    {
        await using var engine = await StartAsync(kind switch
        {
            "log" => LimitBy.SlidingLog("api", 100, "2m", "user"),
            "sliding" => LimitBy.SlidingWindow("api", 100, "2m", "user"),
            _ => LimitBy.FixedWindow("api", 100, "2m", "user"),
        });
        var held = await engine.Throttle.AcquireAsync(Spend(6, "job"));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(minutes));
        await engine.Throttle.AcquireAsync(Spend(30));
        await engine.Throttle.SettleAsync(held.Hold!, 20);

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(20, "job"), held.At)).IsReturned);

        Assert.Equal("70", await LevelsOfAsync(engine, "api"));
    }

    private static async Task<string> RefusalOfAsync(EngineHarness engine, ThrottleRequest refund, DateTimeOffset? at)
    {
        var refusal = await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.ReturnAsync(refund, at));
        return refusal.Message.Split(" (Parameter")[0];
    }

    /// <returns>The id that the former target has afterwards.</returns>
    private static async Task<string> EditOverflowAsync(EngineHarness engine, string edit)
    {
        var former = TopUp with { OnlyByName = edit != "target matches" };
        former = edit == "target renamed" ? former with { Id = "purse", Buckets = "wallet" } : former;
        var first = Allowance with { Overflow = edit is "redirected" or "target removed" ? "spare" : null };
        var spare = TopUp with { Id = "spare", OnlyByName = true };
        await engine.AdvanceAsync(Moment);
        await engine.Rules.ReplaceAsync(edit == "target removed" ? [first, spare] : [former, first, spare]);
        await engine.AdvanceAsync(Moment);
        return former.Id;
    }

    private static async Task<string> LevelsOfAsync(EngineHarness engine, params string[] rules)
    {
        var states = await Task.WhenAll(rules.Select(rule => engine.Throttle.InspectAsync(rule, "ann").AsTask()));
        return string.Join(' ', states.Select(state => state!.Value.Limiter.Remaining));
    }

    private static ThrottleRequest Spend(long cost, string? id = null) => new([("user", "ann")], cost) { Id = id is null ? null : new(id) };

    private static ThrottleRequest RefundOf(long cost, string id, string? paidBy = null) =>
        Spend(cost) with { Id = new(id) { IsOfRefund = true, PaidBy = paidBy } };

    private static async Task<(long Quota, long Balance)> LevelsAsync(EngineHarness engine) =>
        ((await engine.Throttle.InspectAsync("api", "ann"))!.Value.Limiter.Remaining, await WalletAsync(engine.Throttle));
}
