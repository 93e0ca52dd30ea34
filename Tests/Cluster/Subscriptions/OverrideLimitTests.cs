namespace Throttle.Tests.Cluster.Subscriptions;

[Trait("Category", "Exhaustive")]
public sealed class OverrideLimitTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CalendarOverride_InheritsTheCalendarFieldsThatItLeavesOut(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        (string Fields, int Hours)[] cases =
        [
            ("'calendar':'day'", 11),
            ("'calendar':'day','time-zone':'UTC'", 12),
            ("'calendar':'day','time-zone':'Asia/Tokyo'", 3),
            ("'calendar':'month'", (30 * 24) + 11),
            ("'calendar':'week'", (2 * 24) + 11),
            ("'calendar':'week','week-start':'monday'", (3 * 24) + 11),
            ("'calendar':'week','week-start':'friday'", 11),
        ];
        await server.SendAllAsync(cases.Select((one, key) => $"PUT /v1/overrides/weekly/{key} {{'limit':{{'limit':5,{one.Fields}}}}}"));
        await server.StartAsync();

        foreach (var (key, (fields, hours)) in cases.Index())
        {
            var decision = await server.Server.Throttle.AcquireAsync(new([("team", $"{key}")]));
            Assert.Equal((fields, TimeSpan.FromHours(hours)), (fields, decision.ResetAfter));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task MonthlyTrial_UntilMidnightInTheZoneOfAPlan_LeavesTheNextMonthWhole(bool isStored)
    {
        await using var server = await PlanServer.StartAsync(isStored);
        await server.SendAsync("PUT /v1/overrides/api/ann {'limit':{'limit':5000,'calendar':'month'},'until':'2026-01-31T23:00:00Z'}");
        await server.AskAsync("ann", "small", 3000);

        await server.SendAsync("POST /v1/clock {'to':'2026-01-31T23:30:00Z'}");

        Assert.Equal("999", (await server.AskAsync("ann", "small")).Fields("remaining"));
    }

    [Theory]
    [InlineData("'capacity':5,'refill':'5/m'", 200, "token-bucket")]
    [InlineData("'limit':5,'calendar':'month'", 200, "fixed-window")]
    [InlineData("'max':5", 200, "credits")]
    [InlineData("'limit':5,'calender':'month'", 400, "calendar")]
    [InlineData("'algorithm':'gcra','rate':'1/s','burst':1", 400, "token-bucket, fixed-window, credits")]
    public async Task Override_UnderMixedPlans_MayHaveTheAlgorithmOfAnyPlan(string fields, int status, string expected)
    {
        await using var server = await PlanServer.StartAsync(isStored: false);

        var answer = await server.SendAsync($"PUT /v1/overrides/api/ann {{'limit':{{{fields}}}}}", status);

        Assert.Contains(expected, $"{answer}", StringComparison.Ordinal);
    }
}
