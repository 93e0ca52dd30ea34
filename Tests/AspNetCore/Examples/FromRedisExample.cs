using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
// snippet: from redis
using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Rules;
// end snippet

namespace Throttle.Tests.AspNetCore.Examples;

internal static class FromRedisExample
{
    public static WebApplication Build(WebApplicationBuilder builder, Delegate handler)
    {
        // snippet: from redis
        builder.Services.AddThrottle(LimitBy.SlidingLog("api", limit: 30, window: "1m") with { OnlyByName = true });
        builder.Services.AddRateLimiter(options =>
        {
            options.AddPolicy("api", http => ThrottlePartition.Get(http.RequestServices.GetRequiredService<IThrottle>(), "api"));
            options.OnRejected = ThrottleRequests.AnswerAsync;
        });

        var app = builder.Build();
        app.UseRateLimiter();
        app.MapPost("/api/orders", handler).RequireRateLimiting("api");

        // end snippet
        return app;
    }
}
