using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>Endpoints with several rules, and handlers that ask by themselves.</summary>
public sealed class SeveralRulesTests
{
    [Theory]
    [InlineData("/call", true)]
    [InlineData("/call", false)]
    [InlineData("/attribute", true)]
    [InlineData("/attribute", false)]
    public async Task Rules_OfOneEndpoint_TakeFromAllOrNone(string path, bool hasMiddleware)
    {
        await using var app = await StartAsync(hasMiddleware);

        using var first = await app.SendAsync(path);

        Assert.Equal(["all", "wide", "places", "tight"], TestApp.Header(first, "RateLimit")!.Split(", ").Select(member => member.Split('"')[1]));
        Assert.Equal("200 429 429", await app.StatusesAsync(3, path));
        Assert.Equal((98, 8, 0), (await app.LeftAsync("all"), await app.LeftAsync("wide"), await app.LeftAsync("tight")));
        await Eventually.IsTrueAsync(async () => await app.LeftAsync("places") == 9, "no request holds a place");
    }

    [Fact]
    public async Task Address_ThatIsBlocked_StaysBlockedOnlyWhereMatchingRulesAreKept()
    {
        await using var app = await StartAsync(hasMiddleware: true);
        await ((Core.Local.LocalThrottle)app.Throttle).Rules.SetOverrideAsync(new("all", "127.0.0.1", new BlockSpec(), EditNote.Program));

        Assert.Equal(("429", "200"), (await app.StatusesAsync(1, "/call"), await app.StatusesAsync(1, "/alone")));
        Assert.Equal((9, 2), (await app.LeftAsync("wide"), await app.LeftAsync("tight")));
    }

    [Fact]
    public async Task Rule_ThatIsNamedAndMatches_CountsOnce()
    {
        await using var app = await StartAsync(hasMiddleware: true);

        await app.StatusesAsync(1, "/twice");

        Assert.Equal(99, await app.LeftAsync("all"));
    }

    [Theory]
    [InlineData("Development", true, HttpStatusCode.TooManyRequests)]
    [InlineData("Production", true, HttpStatusCode.TooManyRequests)]
    [InlineData("Production", false, HttpStatusCode.InternalServerError)]
    public async Task Refusal_ThatAHandlerThrows_Is429IfTheOptionSaysSo(string environment, bool isAnswered, HttpStatusCode status)
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(LimitBy.TokenBucket("exports", 1, "1/m") with { OnlyByName = true }).AddProblemDetails()
                .AddThrottleMiddleware(options => options.AnswersThrownRefusals = isAnswered),
            app =>
            {
                _ = environment == "Production" ? app.UseExceptionHandler() : app;
                app.MapGet("/", async (IThrottle throttle) =>
                    (await throttle.AcquireAsync(new ThrottleRequest { Rule = "exports" })).ThrowIfRefused().Remaining);
            },
            new() { EnvironmentName = environment });
        await app.StatusesAsync(1, "/");

        using var refused = await app.SendAsync("/");

        Assert.Equal((status, isAnswered ? TimeSpan.FromMinutes(1) : null), (refused.StatusCode, refused.Headers.RetryAfter?.Delta));
        Assert.Equal(isAnswered, app.Log.Lines.Count == 0);
    }

    [Fact]
    public async Task Attribute_WhoseValueIsNull_IsLeftOut()
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(LimitBy.Block("plans") with { Match = [Condition.Present("plan")] })
                .AddThrottleMiddleware(options => options.Attributes = context => [("plan", context.Request.Headers["Plan"]!)]),
            app => app.UseThrottle().Run(context => context.Response.WriteAsync("in")));

        Assert.Equal(("200", "429"), (await app.StatusesAsync(1, "/"), await app.StatusesAsync(1, "/", "Plan", "pro")));
    }

    [Fact]
    public async Task Attributes_OfTwoRegistrations_AddUp()
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(LimitBy.TokenBucket("both", 1, "1/h", "tenant", "plan"))
                .AddThrottleMiddleware(options => options.Attributes = _ => [("tenant", "a"), ("plan", "first")])
                .AddThrottleMiddleware(options => options.Attributes = _ => [("plan", "second")]),
            app => app.UseThrottle().Run(context => context.Response.WriteAsync("in")));

        Assert.Equal("200 429", await app.StatusesAsync(2, "/"));
        Assert.Equal(0, (await app.Throttle.InspectAsync("both", BucketKey.Of("a", "second")))?.Limiter.Remaining);
    }

    private static Task<TemplateApp> StartAsync(bool hasMiddleware) => TemplateApp.StartAsync(
        services => services.AddThrottleMiddleware().AddThrottle(
            LimitBy.TokenBucket("all", 100, "1/h", "ip"),
            LimitBy.TokenBucket("wide", 10, "1/h", "ip") with { OnlyByName = true },
            LimitBy.Concurrency("places", 9, "1m", "ip") with { OnlyByName = true },
            LimitBy.TokenBucket("tight", 2, "1/h", "ip") with { OnlyByName = true }),
        app =>
        {
            _ = hasMiddleware ? app.UseThrottle() : app;
            app.MapGet("/call", () => "in").RequireThrottle(["wide", "places", "tight"], keepMatching: true);
            app.MapGet("/attribute", [Throttle("wide", "places", "tight", KeepMatching = true)] () => "in");
            app.MapGet("/alone", () => "in").RequireThrottle("wide");
            app.MapGet("/twice", () => "in").RequireThrottle(["all", "all"], keepMatching: true);
        });
}
