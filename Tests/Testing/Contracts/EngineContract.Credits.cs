using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Prepaid balances.</content>
public abstract partial class EngineContract
{
    private static readonly Rule[] Prepaid = [LimitBy.Credits("prepaid", 100, 10, "user"), LimitBy.TokenBucket("other", 5, "1/s", "job")];

    [Fact]
    public async Task Credits_UsedUp_AreRefusedWithoutATimeToAskAgainUntilACredit()
    {
        await using var engine = await StartAsync(Prepaid);
        ThrottleRequest patient = new([("user", "1")], 10, TimeSpan.FromDays(1));
        Assert.True((await engine.Throttle.AcquireAsync(patient)).IsAllowed);

        await engine.AdvanceAsync(TimeSpan.FromDays(30));
        var refused = await engine.Throttle.AcquireAsync(patient).AsTask().WaitAsync(Patience.OfTest);
        Assert.Equal((false, true, TimeSpan.Zero, TimeSpan.MaxValue), (refused.IsAllowed, refused.NeverFits, refused.RetryAfter, refused.ResetAfter));
        ApprovedMessages.Expect("credits used up", $"{refused}");

        Assert.Equal((CreditOutcome.Added, 50), await CreditAsync(engine, "prepaid", "1", 50, "order-1"));
        Assert.Equal((CreditOutcome.Repeated, 50), await CreditAsync(engine, "prepaid", "1", 50, "order-1"));
        Assert.Equal((CreditOutcome.TooMuch, 50), await CreditAsync(engine, "prepaid", "1", 51, "order-2"));
        Assert.Equal(40, (await engine.Throttle.AcquireAsync(patient)).Remaining);
    }

    [Fact]
    public async Task Credits_ToAKeyThatNobodyHasUsed_AddToTheInitialBalance()
    {
        await using var engine = await StartAsync(Prepaid);

        Assert.Equal((CreditOutcome.Added, 15), await CreditAsync(engine, "prepaid", "new", 5, "a"));
        Assert.Equal(15, (await engine.Throttle.InspectAsync("prepaid", "new"))!.Value.Limiter.Remaining);
        Assert.Equal(10, (await engine.Throttle.InspectAsync("prepaid", "another"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Credits_WhereTheyAreNotTaken_ChangeNothing()
    {
        await using var engine = await StartAsync(Prepaid);

        Assert.Equal((CreditOutcome.NotCredits, 5), await CreditAsync(engine, "other", "1", 5, "a"));
        Assert.Null(await engine.Throttle.RunAsync("nobody", "1", new CreditOp(5, "a")));
        Assert.Null((await engine.Throttle.InspectAsync("nobody", "1"))?.Limiter);
    }

    [Fact]
    public async Task Credits_GivenBack_AreThereAgain()
    {
        await using var engine = await StartAsync(Prepaid);
        var taken = await engine.Throttle.AcquireAsync([("user", "1")], 7);

        Assert.True(await engine.Throttle.ReturnAsync(taken));

        Assert.Equal(10, (await engine.Throttle.InspectAsync("prepaid", "1"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Credits_WithDebt_AreOwedAfterASettlementAndPaidByTheNextCredit()
    {
        await using var engine = await StartAsync(Prepaid[0] with { Limit = new CreditsSpec(100, 10) { Debt = 20 } });
        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")], 11)).IsAllowed);
        await using var hold = await engine.Throttle.HoldAsync(new ThrottleRequest([("user", "1")], 5));

        await hold.SettleAsync(45);

        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
        Assert.Equal((CreditOutcome.Added, 30), await CreditAsync(engine, "prepaid", "1", 50, "order"));
    }

    private static async Task<(CreditOutcome Outcome, long Remaining)> CreditAsync(
        EngineHarness engine, string rule, string key, long permits, string id)
    {
        var answer = (await engine.Throttle.RunAsync(rule, key, new CreditOp(permits, id)))!.Value;
        Assert.True(answer.IsAnswered, $"{answer}");
        return (answer.Value.Outcome, answer.Value.Present.Remaining);
    }
}
