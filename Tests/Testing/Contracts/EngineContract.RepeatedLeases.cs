using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A request with an id needs one place of a <c>concurrency</c> rule, however often it is sent.</content>
public abstract partial class EngineContract
{
    private static readonly Rule OnePlace = LimitBy.Concurrency("places", 1, "20m", "user");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task RepeatedWait_InLineForALease_GetsOneThatIsHeldAndLeavesNoneBehind(int places)
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("places", places, "20m", "user"), WaitersCredits);
        var other = await engine.Throttle.AcquireAsync(Patient("1") with { Cost = places });
        var balance = await BalanceAsync(engine);
        var waiting = engine.Throttle.AcquireAsync(RepeatedWaiter).AsTask();
        await engine.SettleAsync();
        var repeating = engine.Throttle.AcquireAsync(RepeatedWaiter).AsTask();
        await engine.SettleAsync();

        await engine.Throttle.EndLeaseAsync(other.Lease!);
        var first = await waiting.WaitAsync(Patience.OfTest);
        if (places == 1)
        {
            await engine.Throttle.EndLeaseAsync(first.Lease!);
        }

        var repeat = await repeating.WaitAsync(Patience.OfTest);
        Assert.True(first.IsRepeated || repeat.IsRepeated);
        Assert.Equal(balance - 1, await BalanceAsync(engine));
        Assert.Equal(places - 1, await FreePlacesAsync(engine));
        Assert.True(await engine.Throttle.EndLeaseAsync(repeat.Lease!));
        Assert.Equal(places, await FreePlacesAsync(engine));
    }

    [Theory]
    [InlineData("is returned")]
    [InlineData("expires")]
    public async Task Repeat_AfterItsLeaseHasEnded_NeedsAFreePlaceAndPaysNothing(string lease)
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("places", 1, "1m", "user"), WaitersCredits);
        var request = PaidRequest with { MaxWait = TimeSpan.Zero };
        var first = await engine.Throttle.AcquireAsync(request);
        await (lease == "expires" ? AdvanceMinutesAsync(engine, 1) : engine.Throttle.EndLeaseAsync(first.Lease!).AsTask());
        var other = await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);

        var refused = await engine.Throttle.AcquireAsync(request);
        await engine.Throttle.EndLeaseAsync(other.Lease!);
        var repeat = await engine.Throttle.AcquireAsync(request);

        Assert.Equal((false, true, true), (refused.IsAllowed, repeat.IsAllowed, repeat.IsRepeated));
        Assert.Equal((0, balance), (await FreePlacesAsync(engine), await BalanceAsync(engine)));
        Assert.Equal(repeat.Lease, (await engine.Throttle.AcquireAsync(request)).Lease);
        await engine.Throttle.SettleAsync(repeat.Hold!, 1);
        Assert.Equal((1, balance), (await FreePlacesAsync(engine), await BalanceAsync(engine)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public async Task Repeat_ThatMayWaitAfterItsLeaseHasEnded_GetsTheNextPlaceAndPaysNothing(int minutes)
    {
        await using var engine = await StartAsync(OnePlace, WaitersCredits);
        var first = await engine.Throttle.AcquireAsync(PaidRequest);
        await engine.Throttle.EndLeaseAsync(first.Lease!);
        var other = await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);

        var repeating = await BeginRepeatAsync(engine);
        await AdvanceMinutesAsync(engine, minutes);
        Assert.False(repeating.IsCompleted);
        await engine.Throttle.EndLeaseAsync(other.Lease!);

        var repeat = await repeating.WaitAsync(Patience.OfTest);
        Assert.Equal((true, 0, balance), (repeat.IsRepeated, await FreePlacesAsync(engine), await BalanceAsync(engine)));
        Assert.True(await engine.Throttle.EndLeaseAsync(repeat.Lease!));
    }

    [Fact]
    public async Task Repeat_WhileItsLeaseIsHeld_RenewsIt()
    {
        await using var engine = await StartAsync(OnePlace);
        var first = await engine.Throttle.AcquireAsync(PaidRequest);
        await AdvanceMinutesAsync(engine, 2);

        var repeat = await engine.Throttle.AcquireAsync(PaidRequest);

        Assert.Equal(first.Lease, repeat.Lease);
        Assert.Equal(engine.Now.AddMinutes(20), repeat.ExpiresAt);
    }

    [Theory]
    [InlineData(OnExpiry.Keep)]
    [InlineData(OnExpiry.Return)]
    public async Task Repeat_InLineLongAfterItsFirstCallWasSettled_PaysNothing(OnExpiry onExpiry)
    {
        await using var engine = await StartAsync(OnePlace, WaitersCredits);
        var hold = PaidRequest with { Id = new("held") { OnExpiry = onExpiry } };
        var ahead = await engine.Throttle.AcquireAsync([("user", "1")]);
        var calls = new List<Task<Decision>>();
        foreach (var request in new[] { hold, Patient("1"), hold })
        {
            calls.Add(engine.Throttle.AcquireAsync(request).AsTask());
            await engine.SettleAsync();
        }

        await engine.Throttle.EndLeaseAsync(ahead.Lease!);
        var first = await calls[0].WaitAsync(Patience.OfTest);
        await engine.Throttle.SettleAsync(first.Hold!, 1);
        var between = await calls[1].WaitAsync(Patience.OfTest);
        var balance = await BalanceAsync(engine);
        await AdvanceMinutesAsync(engine, 8);
        await engine.Throttle.EndLeaseAsync(between.Lease!);

        Assert.True((await calls[2].WaitAsync(Patience.OfTest)).IsRepeated);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Repeat_OfALeaseWithADelayBeyondTheLifeOfItsId_GetsThatLease(bool isRateNew)
    {
        Rule[] rules = [OnePlace, WaitersCredits, LimitBy.SlidingLog("rate", 1, "8m", "user")];
        await using var engine = await StartAsync(isRateNew ? rules[..2] : rules);
        var first = isRateNew ? await engine.Throttle.ReserveAsync(PaidRequest) : null;
        await engine.Rules.ReplaceAsync(rules);
        await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "rate" });
        first ??= await engine.Throttle.ReserveAsync(PaidRequest);
        var balance = await BalanceAsync(engine);

        var repeating = await BeginRepeatAsync(engine);
        await engine.SettleWaitersAsync(1, TimeSpan.FromMinutes(8));
        await AdvanceMinutesAsync(engine, 8);

        Assert.Equal(first.Lease, (await repeating.WaitAsync(Patience.OfTest)).Lease);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hold_ThatReturnsItselfAndHasADelay_KeepsItsPlaceForItsLifetimeAfterwards(bool hasCredits)
    {
        Rule[] rules = [OnePlace, LimitBy.SlidingLog("rate", 1, "8m", "user"), WaitersCredits with { OnlyByName = !hasCredits }];
        await using var engine = await StartAsync(rules);
        await engine.Throttle.AcquireAsync(Patient("1") with { Rule = "rate" });

        await engine.Throttle.ReserveAsync(PaidRequest with { Id = new("held") { OnExpiry = OnExpiry.Return } });
        await engine.SettleAsync();

        await AssertPlaceIsFreedAsync(engine, afterMinutes: 8 + 5);
    }

    [Fact]
    public async Task Hold_ThatReturnsItselfAndWaitsForASecondLease_KeepsTheFirstForItsLifetimeAfterwards()
    {
        await using var engine = await StartAsync(OnePlace, LimitBy.Concurrency("shared", 1, "20m"));
        var other = await engine.Throttle.AcquireAsync([("user", "2")]);
        var waiting = engine.Throttle.AcquireAsync(PaidRequest with { Id = new("held") { OnExpiry = OnExpiry.Return } }).AsTask();
        await engine.SettleAsync();
        await AdvanceMinutesAsync(engine, 1);

        await engine.Throttle.EndLeaseAsync(other.Lease!);
        await waiting.WaitAsync(Patience.OfTest);
        await engine.SettleAsync();

        await AssertPlaceIsFreedAsync(engine, afterMinutes: 5);
    }

    private static async Task AssertPlaceIsFreedAsync(EngineHarness engine, int afterMinutes)
    {
        await engine.AdvanceAsync(TimeSpan.FromMinutes(afterMinutes) - TimeSpan.FromSeconds(1));
        Assert.Equal(0, await FreePlacesAsync(engine));
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(1, await FreePlacesAsync(engine));
    }

    private static async Task<long> FreePlacesAsync(EngineHarness engine) =>
        (await engine.Throttle.InspectAsync(OnePlace.Id, "1"))!.Value.Limiter.Remaining;
}
