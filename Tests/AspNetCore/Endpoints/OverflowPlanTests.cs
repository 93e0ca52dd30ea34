using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Throttle.Core.Rules;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>The target of an overflow finds its plan in every spelling in which the first rule would.</summary>
public sealed class OverflowPlanTests
{
    private const string Customer = "0F8FAD5B-D9CB-469F-A165-70867728950E";

    [Theory]
    [InlineData("part", "Export", "/r/Export", "/R/export")]
    [InlineData("part", "export", "/r/Export", "/R/EXPORT")]
    [InlineData("part", "monday", "/day/Monday", "/day/1")]
    [InlineData("part", Customer, $"/g/{Customer}", "/g/0f8fad5bd9cb469fa16570867728950e")]
    [InlineData("path", "/r/Export", "/r/Export", "/R/export/")]
    public async Task Plan_OfATarget_HoldsInAnySpelling(string by, string plan, string first, string second)
    {
        var head = LimitBy.SlidingLog("head", 1, "1h", "part") with { Match = [new("path", "/*/{part}")] };
        var ofPlan = new Plan(plan, LimitBy.SlidingLog("one", 1, "1h").Limit);
        var target = LimitBy.SlidingLog("more", 4, "1h", "part") with { OnlyByName = true, Plans = new(by, [ofPlan]) };
        await using var app = await StartAsync(head, app =>
        {
            app.MapGet("/r/Export", () => "in");
            app.MapGet("/r/Import", () => "in");
            app.MapGet("/day/{day}", ([FromRoute] DayOfWeek day) => "in");
            app.MapGet("/g/{id:guid}", () => "in");
        });
        await app.Rules.ReplaceAsync([head with { Overflow = "more" }, target]);

        Assert.Equal("200 200 429 429", await app.AskAsync(first, second, first, second));
        Assert.Equal("200 200 200 200 200 429", await app.StatusesAsync(6, "/r/Import"));
    }

    [Theory]
    [InlineData("0f8fad5bd9cb469fa16570867728950e", "Write '0f8fad5b-d9cb-469f-a165-70867728950e'")]
    [InlineData(Customer, null)]
    public async Task Plan_OfATargetInASpellingThatNoKeyHas_IsNamed(string plan, string? warning)
    {
        var head = Twice("path", "/g/{id}", "id");
        var target = LimitBy.SlidingLog("more", 4, "1h", "id") with { Plans = new("id", [new(plan, head.Limit)]) };
        await using var app = await StartAsync(head, app => app.MapGet("/g/{id:guid}", () => "in"));
        await app.Rules.ReplaceAsync([head with { Overflow = "more" }, target]);

        Assert.Equal("200", await app.AskAsync($"/g/{Customer}"));
        app.AssertLogged(warning);
    }
}
