using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
// snippet: failed logins
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
// end snippet

namespace Throttle.Tests.AspNetCore.Examples;

internal static class LoginExample
{
    public static WebApplication Build(WebApplicationBuilder builder, Delegate handler)
    {
        // snippet: failed logins
        builder.Services.AddThrottle(LimitBy.SlidingLog("logins", limit: 5, window: "10m", "ip").WithLockout(TimeSpan.FromMinutes(15)));
        builder.Services.AddThrottleMiddleware(options => options.CountedStatuses["logins"] = [401]);

        var app = builder.Build();
        app.MapPost("/login", handler).RequireThrottle("logins");

        // end snippet
        return app;
    }
}
