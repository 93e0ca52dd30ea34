using System.Net.Http.Headers;
using System.Reflection;
using System.Text;
// snippet: logins by account
using System.Text.Json;
// end snippet
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;

namespace Throttle.Tests.AspNetCore.Examples;

/// <summary>The manual's recipe that limits logins by the account in the body. The handler's own count is the oracle.</summary>
public sealed class AccountLoginTests
{
    [Theory]
    [InlineData("""{"email":"ada@example.com"}""")]
    [InlineData("""{"EMAIL":" Ada@Example.com "}""")]
    [InlineData("""{"email":"other","email":"\u0061da@example.com"}""")]
    [InlineData("""{"email":"ada@example.com"}""", "utf-16")]
    public async Task Logins_ForOneAccountInAnySpelling_ReachTheHandlerFiveTimes(string body, string charset = "utf-8")
    {
        var seen = new List<string>();
        await using var app = await StartAsync(seen);

        for (var i = 0; i < 10; i++)
        {
            await (i % 2 == 0 ? PostAsync(app, body, charset) : PostAsync(app, """{"email":"ada@example.com"}"""));
        }

        Assert.Equal(401, await PostAsync(app, """{"email":"bob@example.com"}"""));
        Assert.Equal([.. Enumerable.Repeat("ada@example.com", 5), "bob@example.com"], seen);
        Assert.Empty(app.Log.Lines);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("""{"email":7}""")]
    public async Task Login_WithABadBody_GetsTheHandlersOwnError(string body)
    {
        await using var app = await StartAsync([]);

        Assert.Equal(400, await PostAsync(app, body));
    }

    [Theory]
    [InlineData("application/json")]
    [InlineData("text/json")]
    [InlineData("application/json; charset=\"utf-8\"")]
    public async Task Logins_InAnyFormThatAControllerReads_ReachItFiveTimes(string type)
    {
        await using var app = await TemplateApp.StartAsync(
            services =>
            {
                AddLimit(new(services));
                services.AddControllers().ConfigureApplicationPartManager(parts => parts.FeatureProviders.Add(new LoginFeature()));
            },
            app =>
            {
                app.UseThrottle();
                app.MapControllers();
            });
        var statuses = new List<int>();

        for (var i = 0; i < 7; i++)
        {
            using var body = new StringContent("""{"email":"ada@example.com"}""", MediaTypeHeaderValue.Parse(type));
            using var answer = await app.Client.PostAsync("/login", body);
            statuses.Add((int)answer.StatusCode);
        }

        Assert.Equal([401, 401, 401, 401, 401, 429, 429], statuses);
    }

    [Fact]
    public async Task Attributes_OfSeveralCalls_AreAwaitedOnceAndAddUp()
    {
        var calls = 0;
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(LimitBy.SlidingLog("both", 1, "1h", "a", "b"))
                .AddThrottleMiddleware(options => options.AttributesAsync = _ => new([("a", $"{++calls / 3}")]))
                .AddThrottleMiddleware(options => options.AttributesAsync = _ => new([("b", "1")])),
            app =>
            {
                app.UseThrottle();
                app.MapGet("/", () => "in").RequireThrottle("both");
            });

        Assert.Equal("200 429 200", await app.StatusesAsync(3, "/"));
    }

    private static Task<TemplateApp> StartAsync(List<string> seen) => TemplateApp.StartAsync(
        services => AddLimit(new(services)),
        app =>
        {
            app.UseThrottle();
            app.MapPost("/login", (Login login) =>
            {
                seen.Add(login.Email!.Trim().ToLowerInvariant());
                return Results.Unauthorized();
            }).RequireThrottle(["accounts"], keepMatching: true);
        });

    private static void AddLimit(Builder builder)
    {
        // snippet: logins by account
        builder.Services.AddThrottle(
            LimitBy.SlidingLog("accounts", limit: 5, window: "10m", "account|trim|lower|hash") with { OnlyByName = true });
        builder.Services.AddThrottleMiddleware(
            options => options.AttributesAsync = async http => [("account", await AccountOfAsync(http))]);

        static async Task<string?> AccountOfAsync(HttpContext http)
        {
            if (http.GetEndpoint()?.Metadata.GetMetadata<ThrottleAttribute>()?.Rule != "accounts")
            {
                return null;
            }

            http.Request.EnableBuffering();
            try
            {
                // The handler's own type reads the body as the handler will.
                return (await http.Request.ReadFromJsonAsync<Login>(http.RequestAborted))?.Email;
            }
            catch (Exception e) when (e is JsonException or InvalidOperationException)
            {
                return null;
            }
            finally
            {
                http.Request.Body.Position = 0;
            }
        }

        // end snippet
    }

    private static async Task<int> PostAsync(TemplateApp app, string body, string charset = "utf-8")
    {
        using var answer = await app.Client.PostAsync("/login", new StringContent(body, Encoding.GetEncoding(charset), "application/json"));
        return (int)answer.StatusCode;
    }

    public sealed record Login(string? Email);

    [ApiController]
    public sealed class LoginController : ControllerBase
    {
        [HttpPost("/login")]
        [Throttle("accounts", KeepMatching = true)]
        public IActionResult Post(Login login) => login.Email is null ? BadRequest() : Unauthorized();
    }

    private sealed class LoginFeature : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature)
        {
            feature.Controllers.Clear();
            feature.Controllers.Add(typeof(LoginController).GetTypeInfo());
        }
    }

    private sealed record Builder(IServiceCollection Services);
}
