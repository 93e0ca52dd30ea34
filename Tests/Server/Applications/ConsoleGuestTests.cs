using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Applications;

/// <summary>The console and its application do not change each other.</summary>
public sealed class ConsoleGuestTests
{
    [Fact]
    public void Registration_AlsoTwice_AddsOnlyInternalServicesAndOneHostedService()
    {
        var services = new ServiceCollection().AddThrottleConsole().AddThrottleConsole();

        Assert.Equal([typeof(IHostedService)], services.Select(service => service.ServiceType).Where(type => type.IsPublic));
    }

    [Fact]
    public async Task JsonAndProblems_OfTheApplication_StayApartFromOurs()
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services =>
            {
                services.AddProblemDetails(all => all.CustomizeProblemDetails = problem => problem.ProblemDetails.Detail = "the shop's");
                services.ConfigureHttpJsonOptions(json =>
                {
                    json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper;
                    json.SerializerOptions.NumberHandling = JsonNumberHandling.WriteAsString;
                });
            },
            Map = web =>
            {
                web.UseExceptionHandler().UseStatusCodePages();
                web.MapGet("/own", () => new { OrderCount = 1 });
                web.MapGet("/broken", string () => throw new InvalidOperationException());
                ConsoleApplication.MapForOperators(web);
            },
        };
        await app.StartAsync();

        Assert.Equal("""{"ORDER_COUNT":"1"}""", await app.Client.GetStringAsync("/own"));
        using var broken = await app.SendAsync("GET", "/broken");
        Assert.Contains("the shop's", await broken.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(1, (await app.CallAsync("GET", "v1/rules")).GetProperty("version").GetInt32());
        Assert.Equal(1, (await app.CallAsync("GET", "health/ready")).GetProperty("rulesVersion").GetInt32());
        await app.CallAsync("POST", "v1/erase", """{"value":"a","dryRun":true}""");
        var refused = await app.CallAsync("POST", "v1/erase", """{"value":"a","DRY_RUN":true}""", 400);
        Assert.Contains("DRY_RUN", refused.GetProperty("detail").GetString(), StringComparison.Ordinal);
        using var events = new StreamReader(await app.Client.GetStreamAsync("/throttle/v1/live"));
        Assert.Equal("event: frame", await events.ReadLineAsync());
        Assert.Matches("""^data: {"at":\d""", await events.ReadLineAsync());
    }

    [Fact]
    public async Task NamesAndOpenApi_OfTheApplication_HaveNothingOfOurs()
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddOpenApi(),
            Map = web =>
            {
                web.MapGet("/find", () => Results.RedirectToRoute("search")).WithName("search");
                web.MapOpenApi();
                ConsoleApplication.MapForOperators(web);
            },
        };
        await app.StartAsync();

        using var named = await app.SendAsync("GET", "/find");
        var document = await app.Client.GetStringAsync("/openapi/v1.json");

        Assert.Equal("/find", named.Headers.Location?.AbsolutePath);
        Assert.Contains("/find", document, StringComparison.Ordinal);
        Assert.DoesNotContain("/throttle", document, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("/console/")]
    public async Task Prefix_UnderAPathBaseAndGroups_LeadsToThePageAndTheApi(string end)
    {
        const string Prefix = "/shop/v1/eu/ops/limits";
        await using var app = new ConsoleApplication
        {
            Map = web =>
            {
                web.UsePathBase("/shop").UseRouting().UseAuthentication().UseAuthorization();
                web.MapGroup("/v1/{region}").RequireAuthorization("Operators").MapGroup("ops").MapThrottleConsole("/limits/");
            },
        };
        await app.StartAsync();
        await app.AcquireAsync("a/b");

        using var redirect = await app.SendAsync("GET", Prefix + end);
        var page = new Uri(redirect.RequestMessage!.RequestUri!, redirect.Headers.Location!);

        Assert.Equal($"{Prefix}/console", page.AbsolutePath);
        Assert.Contains("data-in-application", await app.Client.GetStringAsync(page), StringComparison.Ordinal);
        Assert.NotEmpty(await app.Client.GetStringAsync(new Uri(page, "console/app.js")));
        Assert.Contains("\"remaining\":4,", await app.Client.GetStringAsync($"{Prefix}/v1/buckets/api/a%2Fb"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task RepeatedEdit_BehindMiddlewareWithCookies_ReplaysNoCookie()
    {
        var visits = 0;
        await using var app = new ConsoleApplication
        {
            Map = web =>
            {
                web.Use((context, next) =>
                {
                    context.Response.Cookies.Append("visit", $"{++visits}");
                    return next(context);
                });
                ConsoleApplication.MapForOperators(web);
            },
        };
        await app.StartAsync();

        using var first = await app.SendAsync("DELETE", "/throttle/v1/rules/api", null, "Throttle-Console: 1", "Idempotency-Key: a");
        using var repeat = await app.SendAsync("DELETE", "/throttle/v1/rules/api", null, "Throttle-Console: 1", "Idempotency-Key: a");

        Assert.Equal(HttpStatusCode.OK, repeat.StatusCode);
        Assert.Equal(first.Headers.ETag, repeat.Headers.ETag);
        Assert.Equal([$"visit={visits}; path=/"], repeat.Headers.GetValues("Set-Cookie"));
    }

    [Fact]
    public async Task Throttle_ReplacedAndFailing_RevealsNothingAndNamesMissingParts()
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddSingleton<IThrottle>(new FailingThrottle(() => new IOException("secret"))),
        };
        await app.StartAsync();

        var problem = await app.CallAsync("GET", "v1/buckets/api/a", status: 500);

        Assert.DoesNotContain("secret", problem.ToString(), StringComparison.Ordinal);
        Assert.True(app.Log.Contains("secret"));
        foreach (var part in new[] { "top", "cluster", "usage", "queues/mail/a" })
        {
            Assert.Equal("not-available", (await app.CallAsync("GET", $"v1/{part}", status: 501)).GetProperty("code").GetString());
        }
    }

    [Fact]
    public async Task Map_WithoutAnEngine_NamesTheCalls()
    {
        await using var app = new ConsoleApplication { AddEngine = _ => { } };

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync());

        Assert.Contains("AddThrottleClient", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Map_WithoutItsServices_NamesTheCall()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();

        var error = Assert.Throws<InvalidOperationException>(() => app.MapThrottleConsole("/throttle"));

        Assert.Contains("AddThrottleConsole()", error.Message, StringComparison.Ordinal);
    }
}
