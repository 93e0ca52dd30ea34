// Shares one limit among the replicas of an API. Start redis-server, and then two replicas:
//
//   dotnet run --project samples/Replicas --urls http://localhost:5001
//   dotnet run --project samples/Replicas --urls http://localhost:5002 --no-build
//   for port in 5001 5002 5001 5002; do curl -s -o /dev/null -w '%{http_code} ' http://localhost:$port/; done
// snippet: replicas
using Throttle.Core.Rules;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddThrottle(LimitBy.SlidingLog("per-ip", limit: 3, window: "1m", "ip"));
builder.Services.AddThrottleRedis(builder.Configuration["redis"] ?? "localhost:6379");
builder.Services.AddThrottleMiddleware();
builder.Services.AddHealthChecks().AddThrottle();

var app = builder.Build();
app.UseThrottle();
app.MapGet("/", () => "Three a minute, on all replicas together.\n");
app.MapHealthChecks("/health").DisableThrottle();
app.Run();
// end snippet
