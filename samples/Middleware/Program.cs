// Limits requests by the client's address, sign-ups more strictly, and the health check not at all:
//
//   dotnet run --project samples/Middleware
//   for i in $(seq 12); do curl -s -o /dev/null -w '%{http_code} ' http://localhost:5000/; done
//   for i in $(seq 4); do curl -si -X POST http://localhost:5000/sign-up; done
// snippet: middleware
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddThrottle(
    LimitBy.TokenBucket("per-client", capacity: 10, refill: "5/s", "ip"),
    LimitBy.TokenBucket("sign-ups", capacity: 3, refill: "3/m", "ip") with { OnlyByName = true });

// Trust X-Forwarded-For only from a proxy on this machine.
builder.Services.AddThrottleMiddleware(options => options.Proxies = TrustedProxies.Loopback);

var app = builder.Build();
app.UseThrottle();
app.MapGet("/", () => "Ten at once, and five a second.\n");
app.MapPost("/sign-up", () => "Three at once, and three a minute.\n").RequireThrottle("sign-ups");
app.MapGet("/health", () => "As often as you like.\n").DisableThrottle();
app.Run();
// end snippet
