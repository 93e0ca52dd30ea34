using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>An id names a new request, while the caller of the earlier one is still at work.</content>
public abstract partial class EngineContract
{
    private static readonly ThrottleRequest ReusedJob = new([("user", "1")]) { Id = new("reused") };

    [Theory]
    [InlineData("is returned")]
    [InlineData("is settled")]
    public async Task ExpiredRequest_WhoseIdIsReused_EndsOnlyItsOwnLease(string ending)
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("places", 2, "20m", "user"));
        var earlier = await engine.Throttle.AcquireAsync(ReusedJob);
        await AdvanceMinutesAsync(engine, 6);
        var later = await engine.Throttle.AcquireAsync(ReusedJob);
        Assert.Equal(0, await FreePlacesAsync(engine));

        await EndAsync(earlier);

        Assert.Equal(1, await FreePlacesAsync(engine));
        Assert.NotNull(await engine.Throttle.RenewLeaseAsync(later));
        await EndAsync(later);
        Assert.Equal(2, await FreePlacesAsync(engine));

        Task EndAsync(Decision decision) => ending == "is returned"
            ? engine.Throttle.ReturnAsync(decision).AsTask()
            : engine.Throttle.SettleAsync(decision.Hold!, 1).AsTask();
    }

    [Theory]
    [InlineData("credits", "has expired", 2)]
    [InlineData("credits", "was returned", 1)]
    [InlineData("overflow", "has expired", 2)]
    [InlineData("overflow", "was returned", 1)]
    public async Task Return_OfAnEarlierRequestWithTheId_LeavesTheLaterOneCharged(string payer, string first, int paid)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var earlier = await engine.Throttle.AcquireAsync(ReusedJob);
        await (first == "has expired" ? AdvanceMinutesAsync(engine, 6) : engine.Throttle.ReturnAsync(earlier).AsTask());
        var later = await engine.Throttle.AcquireAsync(ReusedJob);

        await engine.Throttle.ReturnAsync(earlier);

        Assert.Equal(balance - paid, await BalanceAsync(engine));
        Assert.True((await engine.Throttle.AcquireAsync(ReusedJob)).IsRepeated);
        Assert.True(await engine.Throttle.ReturnAsync(later));
        Assert.Equal(balance - paid + 1, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Acquire_AfterARefundThatLeftTheLease_PaysAndIsNoRepeat(string payer)
    {
        await using var engine = await StartEarlierAsync([LimitBy.Concurrency("places", 2, "20m", "user"), .. PayersOf(payer)]);
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var earlier = await engine.Throttle.AcquireAsync(ReusedJob);
        await RefundReusedAsync(engine, earlier);

        var later = await engine.Throttle.AcquireAsync(ReusedJob);

        Assert.Equal((true, false, balance - 1), (later.IsAllowed, later.IsRepeated, await BalanceAsync(engine)));
        Assert.True((await engine.Throttle.AcquireAsync(ReusedJob)).IsRepeated);
    }

    [Theory]
    [InlineData("credits", "has expired")]
    [InlineData("credits", "was returned")]
    [InlineData("overflow", "has expired")]
    [InlineData("overflow", "was returned")]
    public async Task Refund_OfAnEarlierRequestWithTheId_IsRejectedAndLeavesTheLaterOne(string payer, string first)
    {
        await using var engine = await StartEarlierAsync(PayersOf(payer));
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var earlier = await engine.Throttle.AcquireAsync(ReusedJob);
        await (first == "has expired" ? Task.CompletedTask : engine.Throttle.ReturnAsync(earlier).AsTask());
        await AdvanceMinutesAsync(engine, 6);
        var later = await engine.Throttle.AcquireAsync(ReusedJob);
        var balance = await BalanceAsync(engine);

        await Assert.ThrowsAsync<ArgumentException>(() => RefundReusedAsync(engine, earlier));

        Assert.Equal(balance, await BalanceAsync(engine));
        Assert.True((await engine.Throttle.AcquireAsync(ReusedJob)).IsRepeated);
        Assert.True((await RefundReusedAsync(engine, later)).IsReturned);
        Assert.Equal(balance + 1, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits")]
    [InlineData("overflow")]
    public async Task Refunds_OfTwoForgottenRequestsWithOneId_RejectTheSecondUntilItHasAnIdOfItsOwn(string payer)
    {
        await using var engine = await StartEarlierAsync(PayersOf(payer));
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var earlier = await engine.Throttle.AcquireAsync(ReusedJob);
        await engine.AdvanceAsync(TimeSpan.FromHours(2));
        var later = await engine.Throttle.AcquireAsync(ReusedJob);
        await engine.AdvanceAsync(TimeSpan.FromHours(2));
        await RefundReusedAsync(engine, earlier);

        await Assert.ThrowsAsync<ArgumentException>(() => RefundReusedAsync(engine, later));

        Assert.True((await RefundReusedAsync(engine, earlier)).IsRepeated);
        Assert.Equal(balance - 1, await BalanceAsync(engine));
        await RefundReusedAsync(engine, later, id: "second refund");
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("credits", OnExpiry.Keep)]
    [InlineData("credits", OnExpiry.Return)]
    [InlineData("overflow", OnExpiry.Keep)]
    [InlineData("overflow", OnExpiry.Return)]
    public async Task Settle_OfExpiredHoldsWhoseIdIsReused_ChargesEachItsOwnCostOnce(string payer, OnExpiry onExpiry)
    {
        await using var engine = await StartAsync(PayersOf(payer));
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var request = ReusedJob with { Id = new("reused") { IsHold = true, OnExpiry = onExpiry } };
        var first = await engine.Throttle.AcquireAsync(request);
        await AdvanceMinutesAsync(engine, 6);
        var second = await engine.Throttle.AcquireAsync(request);
        await AdvanceMinutesAsync(engine, 6);
        var third = await engine.Throttle.AcquireAsync(request);

        for (var time = 0; time < 2; time++)
        {
            Assert.Equal(3, await ChargedAsync(first, cost: 3));
            Assert.Equal(2, await ChargedAsync(second, cost: 2));
            Assert.Equal(0, await ChargedAsync(third, cost: 0));
            Assert.Equal(balance - 5, await BalanceAsync(engine));
        }

        async Task<long?> ChargedAsync(Decision held, long cost) =>
            Assert.Single(await engine.Throttle.SettleAsync(held.Hold!, cost)).Settlement?.Charged;
    }

    private static Task<Decision> RefundReusedAsync(EngineHarness engine, Decision paid, string id = "reused") =>
        engine.Throttle.ReturnAsync(ReusedJob with { Id = new(id) { PaidBy = WaitersCredits.Id } }, paid.At).AsTask();
}
