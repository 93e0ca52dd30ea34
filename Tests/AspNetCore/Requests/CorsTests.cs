using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Requests;

public sealed class CorsTests
{
    private const string Origin = "https://app.example";

    [Fact]
    public async Task Refusal_AfterUseCors_IsReadableAndPreflightsPass()
    {
        await using var app = await TestApp.StartAsync(
            [LimitBy.TokenBucket("once", capacity: 1, refill: "1/h")], services => services.AddCors().AddThrottleMiddleware(), Configure);
        using var preflight = new HttpRequestMessage(HttpMethod.Options, "/")
        {
            Headers = { { "Origin", Origin }, { "Access-Control-Request-Method", "GET" } },
        };

        Assert.Equal(HttpStatusCode.OK, await app.GetAsync("/"));
        using var approved = await app.Client.SendAsync(preflight);
        using var refused = await app.SendAsync("/", ("Origin", Origin));

        Assert.Equal((HttpStatusCode.NoContent, HttpStatusCode.TooManyRequests), (approved.StatusCode, refused.StatusCode));
        Assert.Equal(Origin, TestApp.Header(refused, "Access-Control-Allow-Origin"));
        Assert.Equal("Retry-After,RateLimit,RateLimit-Policy", TestApp.Header(refused, "Access-Control-Expose-Headers"));
    }

    private static void Configure(WebApplication app)
    {
        // snippet: cors
        app.UseCors(cors => cors.WithOrigins("https://app.example").WithExposedHeaders("Retry-After", "RateLimit", "RateLimit-Policy"));
        app.UseThrottle();

        // end snippet
        app.MapGet("/", () => "here");
    }
}
