using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Months that start on the billing day of each customer.</content>
public abstract partial class EngineContract
{
    private static readonly FixedWindowSpec BilledMonth = new(310, 0, CalendarUnit.Month) { BillingDayBy = "day", TimeZoneBy = "zone" };
    private static readonly Rule Billed = new() { Id = "billed", Key = ["user"], Limit = BilledMonth };

    [Fact]
    public async Task BillingDay_OfEachKey_StartsItsMonthInItsZone()
    {
        await using var engine = await StartOnJuly20Async(Billed);

        Assert.Equal((0, TimeSpan.FromDays(11)), await BillAsync(engine, 310, [("user", "a"), ("day", "31")]));
        Assert.Equal((0, TimeSpan.FromHours(15)), await BillAsync(engine, 310, [("user", "b"), ("day", "21"), ("zone", "Asia/Tokyo")]));
        await engine.AdvanceAsync(TimeSpan.FromHours(15) - TimeSpan.FromSeconds(1));
        Assert.False((await engine.Throttle.AcquireAsync([("user", "b")])).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal((309, TimeSpan.FromDays(31)), await BillAsync(engine, 1, [("user", "b")]));
        Assert.Equal(0, (await engine.Throttle.InspectAsync("billed", "a"))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData(OnChange.CarryOver)]
    [InlineData(OnChange.Reset)]
    public async Task BillingDay_MissingOrChanged_NeitherGainsNorLoses(OnChange onChange)
    {
        await using var engine = await StartOnJuly20Async(Billed with { OnChange = onChange });

        Assert.Equal((210, TimeSpan.FromDays(31)), await BillAsync(engine, 100, [("user", "a")]));
        Assert.Equal((110, TimeSpan.FromDays(5)), await BillAsync(engine, 100, [("user", "a"), ("day", "25")]));
        await engine.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.Equal((109, TimeSpan.FromDays(3)), await BillAsync(engine, 1, [("user", "a"), ("day", "21")]));
        Assert.Equal((108, TimeSpan.FromDays(3)), await BillAsync(engine, 1, [("user", "a")]));
        await engine.AdvanceAsync(TimeSpan.FromDays(3));

        // 11 of the 31 days from July 5 to August 5 are left.
        Assert.Equal((109, TimeSpan.FromDays(11)), await BillAsync(engine, 1, [("user", "a"), ("day", "5")]));
        await engine.AdvanceAsync(TimeSpan.FromDays(11));
        Assert.Equal((309, TimeSpan.FromDays(31)), await BillAsync(engine, 1, [("user", "a"), ("day", "5")]));
    }

    [Theory]
    [InlineData("21", 0, 21)]
    [InlineData("30", 0, 30)]
    [InlineData("31", 310, 31)]
    public async Task BillingDay_NamedLate_CountsTheUseThatMayLieAfterIt(string day, long left, int daysToEnd)
    {
        await using var engine = await StartOnJuly20Async(Billed);
        await BillAsync(engine, 1, [("user", "a")]);
        await engine.AdvanceAsync(TimeSpan.FromDays(10));
        await BillAsync(engine, 309, [("user", "a")]);
        await engine.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(left, (await engine.Throttle.PeekAsync(new([("user", "a"), ("day", day)], 0))).Remaining);
        await engine.Throttle.AcquireAsync(new([("user", "a"), ("day", day)], left));
        Assert.Equal(TimeSpan.FromDays(daysToEnd), (await engine.Throttle.AcquireAsync([("user", "a"), ("day", day)])).RetryAfter);
    }

    [Fact]
    public async Task BillingDay_UnderPlans_KeepsThePeriodAndItsUse()
    {
        await using var engine = await StartOnJuly20Async(Billed with
        {
            Plans = new("plan", [new("gold", BilledMonth with { Limit = 1_000 }), new("trial", new FixedWindowSpec(50, TimeSpan.TicksPerMinute))]),
        });

        Assert.Equal((900, TimeSpan.FromDays(5)), await BillAsync(engine, 100, [("user", "a"), ("day", "25"), ("plan", "gold")]));
        Assert.Equal(899, (await engine.Throttle.AcquireAsync(new ThrottleRequest([("day", "25")]) { Rule = "billed", Key = "a" })).Remaining);
        Assert.Equal((208, TimeSpan.FromDays(5)), await BillAsync(engine, 1, [("user", "a")]));
        await BillAsync(engine, 8, [("user", "a"), ("plan", "trial")]);
        await engine.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal((889, TimeSpan.FromDays(4)), await BillAsync(engine, 1, [("user", "a"), ("day", "21"), ("plan", "gold")]));
    }

    [Fact]
    public async Task BillingDay_UnderAMonthlyOverride_StillHolds()
    {
        await using var engine = await StartOnJuly20Async(Billed);
        await engine.Rules.SetOverrideAsync(new("billed", "vip", new FixedWindowSpec(1_000, 0, CalendarUnit.Month), EditNote.Program, engine.Now.AddDays(1)));
        await engine.SpreadOverridesAsync();

        Assert.Equal((900, TimeSpan.FromDays(5)), await BillAsync(engine, 100, [("user", "vip"), ("day", "25")]));
        await engine.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal((209, TimeSpan.FromDays(4)), await BillAsync(engine, 1, [("user", "vip")]));
    }

    [Fact]
    public async Task BillingDay_AddedToAMonthlyRule_KeepsTheUseUntilThatDay()
    {
        await using var engine = await StartOnJuly20Async(Billed with { Limit = new FixedWindowSpec(310, 0, CalendarUnit.Month) });
        await BillAsync(engine, 100, [("user", "a")]);

        await engine.Rules.ReplaceAsync([Billed]);

        Assert.Equal((209, TimeSpan.FromDays(5)), await BillAsync(engine, 1, [("user", "a"), ("day", "25")]));
    }

    [Fact]
    public async Task BillingDay_OfARequestThatNamesItsBucket_Counts()
    {
        await using var engine = await StartOnJuly20Async(Billed);

        await using var hold = await engine.Throttle.HoldAsync(new ThrottleRequest([("day", "25")], 100) { Rule = "billed", Key = "a" });
        await hold.SettleAsync(40);

        Assert.Equal((269, TimeSpan.FromDays(5)), await BillAsync(engine, 1, [("user", "a")]));
    }

    [Theory]
    [InlineData("day", "0")]
    [InlineData("day", "32")]
    [InlineData("day", "1st")]
    [InlineData("zone", "Mars/Olympus")]
    [InlineData("zone", "Europe//Berlin")]
    public async Task BillingDay_Invalid_IsAnErrorThatCostsNothing(string name, string value)
    {
        await using var engine = await StartAsync(Billed);

        var error = await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.AcquireAsync([("user", "a"), (name, value)]));

        Assert.Contains($"'{name}' is '{value}'", error.Message, StringComparison.Ordinal);
        Assert.Equal(309, (await BillAsync(engine, 1, [("user", "a")])).Remaining);
    }

    private static async Task<(long Remaining, TimeSpan ResetAfter)> BillAsync(EngineHarness engine, long cost, Attributes attributes)
    {
        var decision = await engine.Throttle.AcquireAsync(attributes, cost);
        Assert.True(decision is { IsAllowed: true, Error: null }, $"{decision}");
        return (decision.Remaining, decision.ResetAfter);
    }

    private async Task<EngineHarness> StartOnJuly20Async(Rule rule)
    {
        var engine = await StartAsync(rule);
        await engine.AdvanceAsync(new DateTimeOffset(engine.Now.Year + 1, 7, 20, 0, 0, 0, TimeSpan.Zero) - engine.Now);
        return engine;
    }
}
