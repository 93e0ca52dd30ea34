using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
// snippet: from client rules
using Throttle.AspNetCore.Requests;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
// end snippet

namespace Throttle.Tests.AspNetCore.Examples;

internal static class FromClientRulesExample
{
    public static WebApplication Build(WebApplicationBuilder builder, Delegate handler)
    {
        // snippet: from client rules
        builder.Services.AddThrottle(
            new Rule
            {
                Id = "general",
                Match = [new("method", "POST"), new("path", "/api/**")],
                Key = ["client", "method", "path"],
                Limit = new FixedWindowSpec(100, TimeSpan.TicksPerMinute) { Anchor = WindowAnchor.FirstUse },
            },
            LimitBy.Unlimited("whitelist") with { Match = [new("client", "dev-1")], InsteadOf = ["general"] });
        builder.Services.AddThrottleMiddleware(options =>
            options.Attributes = http => [("client", http.Request.Headers["X-ClientId"].FirstOrDefault() ?? "anon")]);

        var app = builder.Build();
        app.UseThrottle();
        app.MapPost("/api/orders", handler);

        // end snippet
        return app;
    }
}
