// One application with logins, plans, a hub, a Blazor page and outgoing calls. The keys "free-key" and "pro-key" are its users:
//
//   dotnet run --project samples/Portal
//   for i in $(seq 7); do curl -s -o /dev/null -w '%{http_code} ' -H 'X-Key: guess' http://localhost:5000/account; done
//   curl -i -H 'X-Key: pro-key' http://localhost:5000/api/orders
//
// The Blazor page is at http://localhost:5000/.
// snippet: plans of users
using System.Security.Claims;
// end snippet
using Microsoft.AspNetCore.Authentication;
using Throttle.Core.Rules;
using Throttle.Samples.Portal;

var builder = WebApplication.CreateBuilder(args);
builder.WebHost.UseStaticWebAssets();
builder.Services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, KeyAuthentication>("key", null);
builder.Services.AddAuthorization();
builder.Services.AddRazorComponents().AddInteractiveServerComponents();
builder.Services.AddThrottle(LimitBy.TokenBucket("per-client", capacity: 30, refill: "30/m", "ip"));

// Further rules can come from the command line or the environment.
if (builder.Configuration.GetSection("Throttle") is var section && section.Exists())
{
    builder.Services.AddThrottle(section);
}

// snippet: failed logins
builder.Services.AddThrottle(LimitBy.SlidingLog("logins", limit: 5, window: "10m", "ip").WithLockout(TimeSpan.FromMinutes(15)) with { OnlyByName = true });
builder.Services.AddThrottleMiddleware(options => options.CountedStatuses["logins"] = [401]);
// end snippet

// snippet: plans of users
builder.Services.AddThrottle(LimitBy.FixedWindow("plans", limit: 3, window: "1d", "user") with
{
    Match = [new("path", ["/api/**"])],
    Plans = new("plan", [new("pro", LimitBy.FixedWindow("pro", limit: 10_000, window: "1d").Limit)]),
});
builder.Services.AddThrottleMiddleware(options => options.Attributes = http => [("plan", http.User.FindFirstValue("plan") ?? "")]);
// end snippet

// snippet: hub
builder.Services.AddThrottle(LimitBy.TokenBucket("messages", capacity: 20, refill: "20/m", "connection") with { OnlyByName = true });
builder.Services.AddSignalR().AddThrottle();
// end snippet

// snippet: resilient calls
builder.Services.AddThrottle(LimitBy.SlidingLog("partner", limit: 5, window: "1250ms") with { OnlyByName = true });
var partner = builder.Services.AddHttpClient("partner");
partner.AddStandardResilienceHandler();
partner.AddThrottle(options => (options.Ask, options.MaxWait) = (_ => new([]) { Rule = "partner" }, TimeSpan.FromSeconds(8)));
// end snippet

// snippet: failed logins
var app = builder.Build();
app.MapGet("/account", () => "Your account.\n").RequireAuthorization().RequireThrottle(["logins"], keepMatching: true);
// end snippet
app.UseThrottle();
app.UseAntiforgery();
app.MapGet("/api/orders", () => "Your orders.\n").RequireAuthorization().RequireThrottle(["logins"], keepMatching: true);
app.MapHub<ChatHub>("/chat");
app.MapStaticAssets().DisableThrottle();
app.MapRazorComponents<App>().AddInteractiveServerRenderMode();
app.Run();
