using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A rule that lacks permits lets another one pay.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Allowance = LimitBy.SlidingLog("api", 10, "2m", "user") with { Overflow = "wallet" };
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
        var day = LimitBy.SlidingLog("day", 5, "1d", "user") with { Overflow = "wallet" };
        await using var engine = await StartAsync(Allowance, day, TopUp);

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

    [Fact]
    public async Task Overflow_RefundOfAForgottenRequest_MustNameThePayer()
    {
        await using var engine = await StartEarlierAsync(Allowance, TopUp);
        var paid = await engine.Throttle.AcquireAsync(Spend(11, "job"));
        await engine.AdvanceAsync(TimeSpan.FromHours(2));

        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.ReturnAsync(RefundOf(11, "job"), paid.At));
        var byFirstRule = RefundOf(11, "job") with { Rule = "api" };
        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.ReturnAsync(byFirstRule, paid.At));
        await engine.Throttle.ReturnAsync(RefundOf(11, "job") with { Rule = paid.PaidBy }, paid.At);

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(11, "job"), paid.At)).IsRepeated);
        Assert.Equal((10, 100), await LevelsAsync(engine));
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

    private static async Task<string> LevelsOfAsync(EngineHarness engine, params string[] rules)
    {
        var states = await Task.WhenAll(rules.Select(rule => engine.Throttle.InspectAsync(rule, "ann").AsTask()));
        return string.Join(' ', states.Select(state => state!.Value.Limiter.Remaining));
    }

    private static ThrottleRequest Spend(long cost, string? id = null) => new([("user", "ann")], cost) { Id = id is null ? null : new(id) };

    private static ThrottleRequest RefundOf(long cost, string id) => Spend(cost) with { Id = new(id) { IsOfRefund = true } };

    private static async Task<(long Quota, long Balance)> LevelsAsync(EngineHarness engine) =>
        ((await engine.Throttle.InspectAsync("api", "ann"))!.Value.Limiter.Remaining, await WalletAsync(engine.Throttle));
}
