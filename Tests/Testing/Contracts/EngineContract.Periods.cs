using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>A window counts the use within its period, whichever limit has granted it.</content>
public abstract partial class EngineContract
{
    private static readonly FixedWindowSpec ThousandAMonth = new(1_000, 0, CalendarUnit.Month);

    private static readonly Dictionary<string, LimiterSpec> EarlierLimits = new()
    {
        ["year"] = new FixedWindowSpec(6_000, 0, CalendarUnit.Year),
        ["trial"] = new FixedWindowSpec(6_000, 30 * TimeSpan.TicksPerDay) { Anchor = WindowAnchor.FirstUse },
        ["log"] = new SlidingLogSpec(6_000, 90 * TimeSpan.TicksPerDay),
        ["level"] = LimitBy.TokenBucket("any", 6_000, "1/d").Limit,
    };

    [Theory]
    [InlineData("year", 0, false)]
    [InlineData("year", 300, false)]
    [InlineData("year", 300, true)]
    [InlineData("trial", 0, false)]
    [InlineData("trial", 300, true)]
    [InlineData("log", 300, false)]
    [InlineData("level", 0, true)]
    [InlineData("level", 300, false)]
    public async Task Month_AfterALongerLimit_CountsOnlyTheUseOfThisMonth(string limit, long recent, bool isEdit)
    {
        var rule = PerUser with { Limit = EarlierLimits[limit], Plans = isEdit ? null : new("plan", [new("monthly", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 5_600);
        await engine.AdvanceAsync(TimeSpan.FromDays(14));
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: recent);
        Assert.False((await engine.Throttle.AcquireAsync(CallerOf(null), cost: 5_000)).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromDays(2));

        await engine.Rules.ReplaceAsync([isEdit ? rule with { Limit = ThousandAMonth } : rule]);

        Assert.Equal(999 - recent, (await engine.Throttle.AcquireAsync(CallerOf("monthly"))).Remaining);
    }

    [Fact]
    public async Task Day_AfterAMonthOfSteadyUse_CountsOnlyToday()
    {
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = ThousandAMonth });
        for (var hour = 0; hour < 60; hour++)
        {
            await engine.Throttle.AcquireAsync(CallerOf(null), cost: 5);
            await engine.AdvanceAsync(TimeSpan.FromHours(1));
        }

        await engine.Rules.ReplaceAsync([PerUser with { Limit = new FixedWindowSpec(100, 0, CalendarUnit.Day) }]);

        Assert.Equal(100 - (12 * 5) - 1, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Fact]
    public async Task Month_ThatCountedMoreThanItsLimitMeanwhile_GainsNothingByReturnsOfThat()
    {
        var daily = new FixedWindowSpec(5_000, 0, CalendarUnit.Day);
        var rule = PerUser with { Limit = ThousandAMonth, Plans = new("plan", [new("daily", daily)]) };
        await using var engine = await StartOnJuly20Async(rule);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 1_000);
        var beyond = await engine.Throttle.AcquireAsync(CallerOf("daily"), cost: 100);
        await engine.Throttle.AcquireAsync(CallerOf(null));

        await engine.Throttle.ReturnAsync(beyond);

        Assert.False((await engine.Throttle.AcquireAsync(CallerOf(null))).IsAllowed);
    }

    [Fact]
    public async Task Month_AfterARollbackOfBillingDays_HasItsUseAgain()
    {
        var rule = PerUser with { Limit = ThousandAMonth };
        await using var engine = await StartOnJuly20Async(rule);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 600);
        await engine.AdvanceAsync(TimeSpan.FromDays(5));
        await engine.Rules.ReplaceAsync([rule with { Limit = ThousandAMonth with { BillingDayBy = "day" } }]);
        Assert.Equal(999, (await engine.Throttle.AcquireAsync([("user", "1"), ("day", "23")])).Remaining);

        await engine.Rules.ReplaceAsync([rule]);

        Assert.Equal(398, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(TimeSpan.TicksPerHour)]
    public async Task BillingMonth_AfterACalendarMonth_CountsOnlyTheUseSinceItsDay(long lockoutTicks)
    {
        var month = ThousandAMonth with { Lockout = new(lockoutTicks) };
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = month });
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 600);
        await engine.AdvanceAsync(TimeSpan.FromDays(5));
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 100);

        await engine.Rules.ReplaceAsync([PerUser with { Limit = month with { BillingDayBy = "day" } }]);

        Assert.Equal(899, (await engine.Throttle.AcquireAsync([("user", "1"), ("day", "23")])).Remaining);
    }

    [Theory]
    [InlineData(21)]
    [InlineData(24)]
    [InlineData(30)]
    public async Task BillingMonth_AfterAYearWithDailyUse_CountsExactlyTheDaysSinceItsStart(int billingDay)
    {
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = EarlierLimits["year"] });
        for (var day = 0; day < 25; day++)
        {
            await engine.Throttle.AcquireAsync(CallerOf(null), cost: 30);
            await engine.AdvanceAsync(TimeSpan.FromDays(1));
        }

        await engine.Rules.ReplaceAsync([PerUser with { Limit = ThousandAMonth with { BillingDayBy = "day" } }]);

        var days = 25 - (billingDay - 20);
        Assert.Equal(999 - (days * 30), (await engine.Throttle.AcquireAsync([("user", "1"), ("day", $"{billingDay}")])).Remaining);
    }

    [Theory]
    [InlineData("year")]
    [InlineData("trial")]
    [InlineData("log")]
    [InlineData("level")]
    public async Task Quota_ThatTookOverARequest_TakesItsRefund(string limit)
    {
        var minute = new SlidingLogSpec(1_000, TimeSpan.TicksPerMinute);
        var rule = PerUser with { Limit = minute, Plans = new("plan", [new("pro", EarlierLimits[limit])]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400, Id = new("job") };
        var paid = await engine.Throttle.AcquireAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(5_599, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);

        var refund = await engine.Throttle.ReturnAsync(request with { Id = new("job") { IsOfRefund = true } }, paid.At);

        Assert.True(refund.IsReturned);
        Assert.Equal(5_998, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 10)]
    [InlineData(true, 0)]
    [InlineData(true, 10)]
    public async Task Month_ThatNeverCountedARequest_GainsNothingByItsRefund(bool isWindow, long takenOver)
    {
        var minute = isWindow ? LimitBy.SlidingLog("any", 500, "1m") : LimitBy.TokenBucket("any", 500, "500/m");
        var rule = PerUser with { Limit = minute.Limit, Plans = new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400, Id = new("job") };
        var paid = await engine.Throttle.AcquireAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: takenOver);
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 900);

        var refund = await engine.Throttle.ReturnAsync(request with { Id = new("job") { IsOfRefund = true } }, paid.At);

        Assert.Equal(99 - takenOver, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
        Assert.False(refund.IsReturned);
    }

    [Theory]
    [InlineData(1, "pro")]
    [InlineData(2, "pro")]
    [InlineData(1, null)]
    [InlineData(2, null)]
    public async Task Month_ThatTookOverAPartOfRequests_KeepsItsOwnUseAtTheirRefunds(int count, string? lastPlan)
    {
        var rule = LimitBy.TokenBucket("api", 600, "600/m", "user") with { Plans = new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var paid = new List<Decision>();
        for (var i = 0; i < count; i++)
        {
            paid.Add(await engine.Throttle.AcquireAsync(new ThrottleRequest(CallerOf(null)) { Cost = 600 / count, Id = new($"job-{i}") }));
        }

        await engine.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(300, (await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 500)).Remaining);
        await engine.Throttle.AcquireAsync(CallerOf(lastPlan));

        foreach (var decision in paid)
        {
            await engine.Throttle.ReturnAsync(decision);
        }

        Assert.Equal(498, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Month_AfterASlidingWindowThatCountedHalfARequest_KeepsItsOwnUseAtTheRefund(int minutes)
    {
        var rule = LimitBy.SlidingWindow("api", 600, $"{minutes}m", "user") with { Plans = new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var paid = await engine.Throttle.AcquireAsync(new ThrottleRequest(CallerOf(null)) { Cost = 600, Id = new("job") });
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1.5 * minutes));
        Assert.Equal(200, (await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 500)).Remaining);

        await engine.Throttle.ReturnAsync(paid);

        Assert.Equal(499, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Fact]
    public async Task Month_ThatPaidOnlyTheExcessOfAHold_GetsOnlyThatBack()
    {
        var rule = LimitBy.TokenBucket("api", 600, "600/m", "user") with { Plans = new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400, Id = new("job") };
        var hold = await engine.Throttle.HoldAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 500);
        await hold.SettleAsync(450);

        await engine.Throttle.ReturnAsync(request with { Cost = 450, Id = new("job") { IsOfRefund = true } }, hold.Decision.At);

        Assert.Equal(499, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData("day", 0, false)]
    [InlineData("day", 50, false)]
    [InlineData("day", 50, true)]
    [InlineData("level", 0, false)]
    [InlineData("level", 50, true)]
    [InlineData("log", 50, false)]
    public async Task Month_ThatNeverCountedAForgottenRequest_GainsNothingByItsRefund(string limit, long takenOver, bool isEdit)
    {
        var daily = limit switch
        {
            "day" => ThousandAMonth with { Calendar = CalendarUnit.Day },
            "log" => LimitBy.SlidingLog("any", 1_000, "1d").Limit,
            _ => LimitBy.TokenBucket("any", 1_000, "1000/d").Limit,
        };
        var rule = PerUser with { Limit = daily, Plans = isEdit ? null : new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 600, Id = new("job") };
        var paid = await engine.Throttle.AcquireAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromDays(2));
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: takenOver);
        await engine.Rules.ReplaceAsync([isEdit ? rule with { Limit = ThousandAMonth } : rule]);
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 900);

        await engine.Throttle.ReturnAsync(request with { Id = new("job") { IsOfRefund = true } }, paid.At);

        Assert.Equal(99 - takenOver, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData("year")]
    [InlineData("trial")]
    [InlineData("log")]
    public async Task Window_ThatTookOverAForgottenRequest_TakesItsRefund(string limit)
    {
        var rule = PerUser with { Limit = ThousandAMonth with { Limit = 6_000 }, Plans = new("plan", [new("pro", EarlierLimits[limit])]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 600, Id = new("job") };
        var paid = await engine.Throttle.AcquireAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromDays(1));
        await engine.Throttle.AcquireAsync(CallerOf(null));
        await engine.Throttle.AcquireAsync(CallerOf("pro"));

        await engine.Throttle.ReturnAsync(request with { Id = new("job") { IsOfRefund = true } }, paid.At);

        Assert.Equal(5_997, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData(20, 400)]
    [InlineData(20, 450)]
    [InlineData(120, 400)]
    [InlineData(120, 450)]
    public async Task Month_SoonAfterAForgottenHoldOfALevel_GivesBackWhatItCountsOfThat(int seconds, long cost)
    {
        var rule = LimitBy.TokenBucket("api", 600, "600/m", "user") with { Plans = new("plan", [new("pro", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400, Id = new("job") };
        var hold = await engine.Throttle.HoldAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        await engine.Throttle.AcquireAsync(CallerOf("pro"), cost: 500);
        await hold.SettleAsync(cost);
        await engine.AdvanceAsync(TimeSpan.FromDays(2));

        await engine.Throttle.ReturnAsync(request with { Cost = cost, Id = new("job") { IsOfRefund = true } }, hold.Decision.At);

        Assert.Equal(499, (await engine.Throttle.AcquireAsync(CallerOf("pro"))).Remaining);
    }

    [Theory]
    [InlineData(OnChange.KeepUse)]
    [InlineData(OnChange.Additive)]
    public async Task Month_AfterARollbackOfAZoneWhoseMonthHasEnded_HasItsUseAgain(OnChange onChange)
    {
        var rule = PerUser with { Limit = ThousandAMonth with { TimeZone = "America/Los_Angeles" }, OnChange = onChange };
        await using var engine = await StartOnJuly20Async(rule);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 600);
        await engine.Rules.ReplaceAsync([rule with { Limit = ThousandAMonth }]);
        await engine.AdvanceAsync(TimeSpan.FromDays(12.1));

        await engine.Rules.ReplaceAsync([rule]);

        Assert.Equal(399, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Fact]
    public async Task SlidingLog_ThatStartedFullDespiteAHold_GainsNothingByItsCancellation()
    {
        var log = LimitBy.SlidingLog("any", 100, "30d").Limit;
        var rule = PerUser with { Limit = ThousandAMonth, Plans = new("plan", [new("small", log)]) };
        await using var engine = await StartOnJuly20Async(rule);
        var hold = await engine.Throttle.HoldAsync(new(CallerOf(null), 100));
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.True((await engine.Throttle.AcquireAsync(CallerOf("small"), cost: 100)).IsAllowed);

        await hold.SettleAsync(0);

        Assert.False((await engine.Throttle.AcquireAsync(CallerOf("small"))).IsAllowed);
        Assert.Equal(899, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData(500, 500)]
    [InlineData(1_000, 600)]
    [InlineData(1_500, 600)]
    public async Task SlidingLog_AfterAMonth_FreesEarlierUseOneWindowAfterThatUse(long limit, long left)
    {
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = ThousandAMonth });
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 400);
        await engine.AdvanceAsync(TimeSpan.FromDays(10));
        await engine.Rules.ReplaceAsync([PerUser with { Limit = LimitBy.SlidingLog("any", limit, "30d").Limit }]);
        Assert.Equal(left - 1, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);

        await engine.AdvanceAsync(TimeSpan.FromDays(21));

        Assert.Equal(limit - 2, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData(CalendarUnit.Month)]
    [InlineData(CalendarUnit.Day)]
    public async Task Month_ThatAGiftHasFilledMeanwhile_TakesItsOwnRequestBack(CalendarUnit detour)
    {
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = ThousandAMonth });
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400 };
        var paid = await engine.Throttle.AcquireAsync(request with { Id = new("job") });
        await engine.Throttle.ReturnAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await engine.Throttle.AcquireAsync(request);
        await engine.Rules.ReplaceAsync([PerUser with { Limit = ThousandAMonth with { Calendar = detour } }]);
        await engine.Rules.ReplaceAsync([PerUser with { Limit = ThousandAMonth }]);

        await engine.Throttle.ReturnAsync(paid);

        Assert.Equal(999, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData("year", false)]
    [InlineData("year", true)]
    [InlineData("trial", false)]
    [InlineData("trial", true)]
    [InlineData("log", false)]
    [InlineData("log", true)]
    public async Task Refund_AfterAGift_PaysTheSameWithAndWithoutADetour(string limit, bool isGiftLast)
    {
        var rule = PerUser with { Limit = EarlierLimits[limit], Plans = new("plan", [new("monthly", ThousandAMonth)]) };
        await using var engine = await StartOnJuly20Async(rule);
        async Task<long> LeftAfterRefundAsync(string user, string plan)
        {
            var request = new ThrottleRequest([("user", user)]) { Cost = 400 };
            var paid = await engine.Throttle.AcquireAsync(request with { Id = new("job") });
            await engine.Throttle.ReturnAsync(request with { Cost = isGiftLast ? 1 : 300 });
            await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
            await engine.Throttle.AcquireAsync([("user", user), ("plan", plan)]);
            await engine.Throttle.AcquireAsync(request);
            await engine.Throttle.ReturnAsync(request with { Cost = isGiftLast ? 300 : 1 });
            await engine.Throttle.ReturnAsync(paid);
            return (await engine.Throttle.AcquireAsync(request)).Remaining;
        }

        Assert.Equal(await LeftAfterRefundAsync("stays", "none"), await LeftAfterRefundAsync("moves", "monthly"));
    }

    [Fact]
    public async Task Refund_ThatPaidNothing_FreesNothingUnderTheNextLimit()
    {
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = EarlierLimits["log"] });
        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));
        var request = new ThrottleRequest(CallerOf(null)) { Cost = 400 };
        var paid = await engine.Throttle.AcquireAsync(request);
        Assert.False((await engine.Throttle.ReturnAsync(request, paid.At.AddMinutes(-1))).IsReturned);

        await engine.Rules.ReplaceAsync([PerUser with { Limit = ThousandAMonth }]);

        Assert.Equal(599, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Theory]
    [InlineData("100/d", true)]
    [InlineData("100/d", false)]
    [InlineData(null, true)]
    [InlineData(null, false)]
    public async Task Quota_AfterARollbackOfAnotherAlgorithm_LacksOnlyItsUse(string? refill, bool isCalendar)
    {
        var own = refill is null ? LimitBy.SlidingLog("any", 3_000, "1h") : LimitBy.TokenBucket("any", 3_000, refill);
        var other = isCalendar ? ThousandAMonth : LimitBy.SlidingWindow("any", 1_000, "40d").Limit;
        await using var engine = await StartOnJuly20Async(PerUser with { Limit = own.Limit });
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 70);
        await engine.Rules.ReplaceAsync([PerUser with { Limit = other }]);
        await engine.Throttle.AcquireAsync(CallerOf(null), cost: 10);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(10));

        await engine.Rules.ReplaceAsync([PerUser with { Limit = own.Limit }]);

        Assert.Equal(2_919, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }

    [Fact]
    public async Task FullBucket_UnderARaisedLimit_StaysFull()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 10, "10/s", "user"));
        await engine.Throttle.AcquireAsync(CallerOf(null));
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        await engine.Rules.ReplaceAsync([LimitBy.TokenBucket("api", 500, "10/s", "user")]);

        Assert.Equal(499, (await engine.Throttle.AcquireAsync(CallerOf(null))).Remaining);
    }
}
