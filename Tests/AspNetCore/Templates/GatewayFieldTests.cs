using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Yarp.ReverseProxy.Configuration;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>YARP in front of a service that has a limit of its own.</summary>
public sealed class GatewayFieldTests
{
    [Fact]
    public async Task Refusal_OfTheBackend_KeepsItsFields()
    {
        await using var backend = await TemplateApp.StartAsync(
            services => AddLimit(services, "service", 2), app => app.UseThrottle().Run(context => context.Response.WriteAsync("in")));
        await using var gateway = await TemplateApp.StartAsync(
            services => AddLimit(services, "gateway", 100).AddReverseProxy().LoadFromMemory(
                [new() { RouteId = "all", ClusterId = "one", Match = new() { Path = "{**rest}" } }],
                [new() { ClusterId = "one", Destinations = new Dictionary<string, DestinationConfig> { ["a"] = new() { Address = $"{backend.Address}" } } }]),
            app =>
            {
                app.UseThrottle();
                app.MapReverseProxy();
            });
        Assert.Equal("200 200", await gateway.StatusesAsync(2, "/"));

        using var refused = await gateway.SendAsync("/");

        Assert.Equal((HttpStatusCode.TooManyRequests, TimeSpan.FromSeconds(60)), (refused.StatusCode, refused.Headers.RetryAfter?.Delta));
        Assert.Equal("\"service\";r=0;t=60, \"gateway\";r=97;t=60", TestApp.Header(refused, "RateLimit"));
        Assert.Equal("0", TestApp.Header(refused, "X-RateLimit-Remaining"));
        Assert.Empty(gateway.Log.Lines);
    }

    private static IServiceCollection AddLimit(IServiceCollection services, string rule, int limit) =>
        services.AddThrottle(LimitBy.FixedWindow(rule, limit, "1m")).AddThrottleMiddleware(options => options.LegacyFields = LegacyFields.Seconds);
}
