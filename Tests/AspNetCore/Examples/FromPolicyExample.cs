using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
// snippet: from a policy
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
// end snippet

namespace Throttle.Tests.AspNetCore.Examples;

internal static class FromPolicyExample
{
    public static WebApplication Build(WebApplicationBuilder builder, Delegate handler)
    {
        // snippet: from a policy
        builder.Services.AddThrottle(LimitBy.TokenBucket("api", capacity: 20, refill: "10/s", "user") with { OnlyByName = true });
        builder.Services.AddThrottleMiddleware();

        var app = builder.Build();
        app.MapPost("/api/orders", handler).RequireThrottle("api");

        // end snippet
        return app;
    }
}
