using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A refund reaches what paid, once, or is refused.</content>
public abstract partial class EngineContract
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UntilForgotten = TimeSpan.FromHours(2);
    private static readonly LimiterSpec Month = new FixedWindowSpec(1000, 0, CalendarUnit.Month);

    private static Rule Mixed => Wallet with { Id = "api", Limit = Month, Plans = new("plan", [new("prepaid", Wallet.Limit)]) };

    public static TheoryData<string, bool, bool> ChangesOfPayer
    {
        get
        {
            var all = new TheoryData<string, bool, bool>();
            foreach (var change in new[] { "unlimited override", "monthly override", "unlimited edit", "monthly edit" })
            {
                all.Add(change, false, false);
                all.Add(change, false, true);
                all.Add(change, true, false);
                all.Add(change, true, true);
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(ChangesOfPayer))]
    public async Task Payer_ChangedBeforeTheRefund_TheBalanceIsWhole(string change, bool isTrialFirst, bool isForgotten)
    {
        await using var engine = await StartEarlierAsync(Mixed);
        var trial = change.StartsWith("unlimited", StringComparison.Ordinal) ? new UnlimitedSpec() : Month;
        await engine.Throttle.AcquireAsync(Under("prepaid", Spend(1000)));
        await (isTrialFirst ? SwitchAsync(toTrial: true) : Task.CompletedTask);
        var paid = await engine.Throttle.AcquireAsync(Under("prepaid", Spend(500, "job")));
        await SwitchAsync(!isTrialFirst);
        await engine.AdvanceAsync(isForgotten ? UntilForgotten : Moment);

        for (var time = 0; time < 2; time++)
        {
            var refund = await engine.Throttle.ReturnAsync(Under("prepaid", RefundOf(500, "job")), paid.At);
            Assert.Equal(paid.Rule!.Limit.HasBuckets, refund.IsReturned);
            Assert.Equal(refund.IsReturned && time == 1, refund.IsRepeated);
        }

        await (isTrialFirst ? Task.CompletedTask : SwitchAsync(toTrial: false));
        Assert.Equal(4000, await LeftUnderAsync(engine, "prepaid"));
        Assert.Equal(1000, await LeftUnderAsync(engine, "free"));

        async Task SwitchAsync(bool toTrial)
        {
            await engine.AdvanceAsync(Moment);
            if (change.EndsWith("edit", StringComparison.Ordinal))
            {
                await engine.Rules.ReplaceAsync([toTrial ? Mixed with { Limit = trial, Plans = null } : Mixed]);
            }
            else
            {
                await (toTrial ? OverrideAsync(engine, "ann", trial) : EndOverrideAsync(engine, "ann"));
            }

            await engine.AdvanceAsync(Moment);
        }
    }

    [Theory]
    [InlineData("prepaid", "free", 5000, 900)]
    [InlineData("free", "prepaid", 4900, 1000)]
    public async Task Payer_OfAnEarlierPlan_GetsTheRefund(string first, string second, long balance, long quota)
    {
        await using var engine = await StartEarlierAsync(Mixed);
        var paid = await engine.Throttle.AcquireAsync(Under(first, Spend(500)));
        await engine.Throttle.AcquireAsync(Under(second, Spend(100)));

        await engine.Throttle.ReturnAsync(Under(first, RefundOf(500, "refund")), paid.At);

        Assert.Equal((balance, quota), (await LeftUnderAsync(engine, "prepaid"), await LeftUnderAsync(engine, "free")));
    }

    [Fact]
    public async Task Payer_WithoutAnInstant_IsInDoubtOnlyIfItsKindHasChanged()
    {
        // In a shared cluster, the rules of other tests have a history.
        await using var engine = await StartEarlierAsync(Mixed with { Id = "doubted" });
        await engine.Throttle.AcquireAsync(Under("free", Spend(500)));
        await engine.Throttle.AcquireAsync(Under("prepaid", Spend(100, "known")));
        var paid = await engine.Throttle.AcquireAsync(Under("prepaid", Spend(500)));
        await engine.AdvanceAsync(Moment);
        await engine.Rules.SetOverrideAsync(new("doubted", "ann", Month, EditNote.Program));
        await engine.SpreadOverridesAsync();
        var unknown = Under("prepaid", RefundOf(500, "unknown"));

        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.ReturnAsync(unknown));
        await engine.Throttle.ReturnAsync(unknown, paid.At);
        Assert.True((await engine.Throttle.ReturnAsync(unknown)).IsRepeated);
        await engine.Throttle.ReturnAsync(Under("prepaid", RefundOf(100, "known")));
        await engine.Throttle.ReturnAsync(Under("free", RefundOf(200, "of the quota")));

        await engine.Rules.RemoveOverrideAsync("doubted", "ann");
        await engine.SpreadOverridesAsync();
        Assert.Equal((5000, 700), (await LeftUnderAsync(engine, "prepaid"), await LeftUnderAsync(engine, "free")));
    }

    [Theory]
    [InlineData("free", false)]
    [InlineData("steady", false)]
    [InlineData("steady", true)]
    public async Task Payer_WhoseWindowHasClosed_GivesNothingToTheNextLimit(string plan, bool isHold)
    {
        var steady = LimitBy.TokenBucket("api", 1000, "1000/30d").Limit;
        await using var engine = await StartEarlierAsync(LimitBy.FixedWindow("api", 1000, "10m", "user") with
        {
            Plans = new("plan", [new("steady", steady)]),
        });
        var id = isHold ? new RequestId("job") { Lifetime = RequestId.MaxLifetime } : null;
        var paid = await engine.Throttle.AcquireAsync(Spend(500) with { Id = id });
        await engine.AdvanceAsync(paid.ResetAfter);
        await engine.Throttle.AcquireAsync(Under(plan, Spend(400)));

        await (isHold ? engine.Throttle.SettleAsync(paid.Hold!, 0).AsTask() : Task.CompletedTask);
        for (var time = 0; time < 2; time++)
        {
            var refund = await engine.Throttle.ReturnAsync(RefundOf(500, "job"), paid.At);
            Assert.False(refund.IsReturned);
        }

        Assert.Equal(600, await LeftUnderAsync(engine, plan));
    }

    [Fact]
    public async Task Payer_OfTwoRequestsWithOneId_TellsTheirRefundsByTheInstant()
    {
        await using var engine = await StartEarlierAsync(Wallet);
        var refund = RefundOf(500, "job");
        var first = await engine.Throttle.AcquireAsync(Spend(500, "job"));
        await engine.Throttle.ReturnAsync(refund, first.At);
        await engine.AdvanceAsync(Moment);
        var second = await engine.Throttle.AcquireAsync(Spend(500, "job"));

        Assert.True((await engine.Throttle.ReturnAsync(refund, first.At)).IsRepeated);
        await engine.AdvanceAsync(UntilForgotten);
        Assert.False((await engine.Throttle.ReturnAsync(refund, second.At)).IsRepeated);
        Assert.True((await engine.Throttle.ReturnAsync(refund, second.At)).IsRepeated);
        Assert.True((await engine.Throttle.ReturnAsync(refund, first.At)).IsRepeated);

        Assert.Equal(5000, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Payer_ThatIsAQuota_KnowsARefundWhileItsPermitsCount()
    {
        await using var engine = await StartEarlierAsync(LimitBy.SlidingLog("wallet", 1000, "30d", "user"));
        var paid = await engine.Throttle.AcquireAsync(Spend(500));
        await engine.Throttle.ReturnAsync(RefundOf(100, "job"), paid.At);
        await engine.AdvanceAsync(TimeSpan.FromHours(25));

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(100, "job"), paid.At)).IsRepeated);

        Assert.Equal(600, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Payer_ThatAnEditResets_StillKnowsItsRefunds()
    {
        await using var engine = await StartEarlierAsync(LimitBy.TokenBucket("wallet", 1000, "1/d", "user"));
        var paid = await engine.Throttle.AcquireAsync(Spend(500));
        await engine.Throttle.ReturnAsync(RefundOf(100, "job"), paid.At);
        await engine.Rules.ReplaceAsync([LimitBy.TokenBucket("wallet", 900, "1/d", "user") with { OnChange = OnChange.Reset }]);
        await engine.Throttle.AcquireAsync(Spend(500));

        Assert.True((await engine.Throttle.ReturnAsync(RefundOf(100, "job"), paid.At)).IsRepeated);

        Assert.Equal(400, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Payer_ThatWasReset_TakesNoEarlierDecisionBack()
    {
        await using var engine = await StartEarlierAsync(Wallet);
        var paid = await engine.Throttle.AcquireAsync(Spend(500));
        await engine.Throttle.RunAsync("wallet", "ann", new ResetOp());

        Assert.False(await engine.Throttle.ReturnAsync(paid));

        Assert.Equal(5000, await WalletAsync(engine.Throttle));
    }

    private static ThrottleRequest Under(string plan, ThrottleRequest request) =>
        request with { Attributes = [("user", "ann"), ("plan", plan)] };

    private static async Task<long> LeftUnderAsync(EngineHarness engine, string plan) =>
        (await engine.Throttle.PeekAsync(Under(plan, Spend(0)))).Remaining;

    /// <summary>Starts an engine a moment before its first request, whose instant then tells its limit.</summary>
    private async Task<EngineHarness> StartEarlierAsync(params Rule[] rules)
    {
        var engine = await StartAsync(rules);
        await engine.AdvanceAsync(Moment);
        return engine;
    }
}
