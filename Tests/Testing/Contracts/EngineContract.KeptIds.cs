using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A request has paid, and its repeat must wait for longer than the five minutes for which an id is kept.</content>
public abstract partial class EngineContract
{
    private static readonly ThrottleRequest PaidRequest = Patient("1") with { Id = new("paid"), MaxWait = TimeSpan.FromMinutes(20) };

    [Theory]
    [InlineData("one rate")]
    [InlineData("rate and credits")]
    [InlineData("rate and overflow")]
    public async Task Repeat_PausedAgainDuringItsPause_GoesAfterBothAndPaysOnce(string rules)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (calls, balance) = await BeginRepeatedWaitAsync(engine, "has reserved");
        await PauseRuleAsync(engine, "api", minutes: 5);
        await AdvanceMinutesAsync(engine, 1);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(4));

        await PauseRuleAsync(engine, "api", minutes: 14);
        await AdvanceMinutesAsync(engine, 4);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(10));

        Assert.False(calls[0].IsCompleted);
        await AdvanceMinutesAsync(engine, 10);
        Assert.True((await calls[0].WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance - PriceUnder(rules), await BalanceAsync(engine));
    }

    [Theory]
    [InlineData(299, 1)]
    [InlineData(300, 2)]
    public async Task Repeat_AfterAPause_IsKnownForItsLifetimeFromThen(int seconds, int paid)
    {
        await using var engine = await StartAsync(RulesOfWait("rate and credits"));
        var (calls, balance) = await BeginRepeatedWaitAsync(engine, "has reserved");
        await PauseRuleAsync(engine, "api", minutes: 8);
        await AdvanceMinutesAsync(engine, 1);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(7));
        await AdvanceMinutesAsync(engine, 7);
        await calls[0].WaitAsync(Patience.OfTest);

        await engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));

        Assert.True((await engine.Throttle.ReserveAsync(RepeatedWaiter)).IsAllowed);
        Assert.Equal(balance - paid, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Repeat_UnderANewRuleThatIsPaused_PaysOnce(string payer)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        var balance = await PayAndAddAsync(engine, payer, LimitBy.TokenBucket("new", 1, "1/s", "user"));
        await PauseRuleAsync(engine, "new", minutes: 8);

        var repeat = await BeginRepeatAsync(engine);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(8));
        await AdvanceMinutesAsync(engine, 8);

        Assert.True((await repeat.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Repeat_ThatWaitsForANewRateAndIsRepeatedAgain_PaysOnce(string payer)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        var balance = await PayAndAddAsync(engine, payer, LimitBy.SlidingLog("new", 1, "8m", "user"));
        await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "new" });

        var repeat = await BeginRepeatAsync(engine);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(8));
        await AdvanceMinutesAsync(engine, 7);
        var further = await BeginRepeatAsync(engine);
        await AdvanceMinutesAsync(engine, 1);

        Assert.All(await Task.WhenAll(repeat, further).WaitAsync(Patience.OfTest), decision => Assert.True(decision.IsAllowed));
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Repeat_ThatWaitsForANewLease_PaysOnce(string payer)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        var balance = await PayAndAddAsync(engine, payer, LimitBy.Concurrency("new", 1, "20m", "user"));
        var other = await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "new" });

        var repeat = await BeginRepeatAsync(engine);
        await AdvanceMinutesAsync(engine, 8);
        await engine.Throttle.EndLeaseAsync(other.Lease!);

        Assert.True((await repeat.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Repeat_ThatWaitsForANewRateAndThenForALease_PaysOnce(string payer)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        Rule[] added = [LimitBy.SlidingLog("new", 1, "8m", "user"), LimitBy.Concurrency("places", 1, "20m", "user")];
        var balance = await PayAndAddAsync(engine, payer, added);
        await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "new" });
        var other = await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "places" });

        var repeat = await BeginRepeatAsync(engine);
        await AdvanceMinutesAsync(engine, 8);
        await AdvanceMinutesAsync(engine, 9);
        await engine.Throttle.EndLeaseAsync(other.Lease!);

        Assert.True((await repeat.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Fact]
    public async Task Repeat_ThatHasLeftTheLineForALease_KeepsItsIdNoLonger()
    {
        await using var engine = await StartAsync(PayersOf("credits"));
        var hold = PaidRequest with { Id = new("held") { OnExpiry = OnExpiry.Return } };
        var balance = await BalanceAsync(engine);
        await engine.Throttle.AcquireAsync(hold);
        await engine.Rules.ReplaceAsync([WaitersCredits, LimitBy.Concurrency("new", 1, "20m", "user")]);
        await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "new" });
        var repeat = engine.Throttle.AcquireAsync(hold with { MaxWait = TimeSpan.FromMinutes(6) }).AsTask();
        await engine.SettleAsync();

        await AdvanceMinutesAsync(engine, 6);

        Assert.False((await repeat.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance - 1, await BalanceAsync(engine));
        await AdvanceMinutesAsync(engine, 5);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    private static Rule[] PayersOf(string payer) => payer == "credits" ? [WaitersCredits] : RulesOfWait("rate and overflow")[1..];

    /// <returns>The balance after <see cref="PaidRequest"/> has paid from it.</returns>
    private static async Task<long> PayAndAddAsync(EngineHarness engine, string payer, params Rule[] added)
    {
        await engine.Throttle.AcquireAsync([("user", "1")]);
        await engine.Throttle.AcquireAsync(PaidRequest);
        await engine.Rules.ReplaceAsync([.. added, .. PayersOf(payer)]);
        await engine.SettleAsync();
        return await BalanceAsync(engine);
    }

    private static async Task<Task<Decision>> BeginRepeatAsync(EngineHarness engine)
    {
        var repeat = engine.Throttle.AcquireAsync(PaidRequest).AsTask();
        await engine.SettleAsync();
        return repeat;
    }

    private static Task<Decision> PauseRuleAsync(EngineHarness engine, string rule, int minutes) =>
        engine.Throttle.PauseAsync(Patient("1") with { Rule = rule }, TimeSpan.FromMinutes(minutes)).AsTask();

    /// <summary>Moves the clock in steps, so that the messages of a timer arrive before an id's time is over.</summary>
    private static async Task AdvanceMinutesAsync(EngineHarness engine, int minutes)
    {
        for (var i = 0; i < minutes; i++)
        {
            await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
            await engine.SettleAsync();
        }
    }
}
