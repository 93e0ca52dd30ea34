// Calls an API that allows less than it says, and respects its refusals. This program also plays the API, under /upstream:
//
//   dotnet run --project samples/OutgoingCalls
//   curl http://localhost:5000/report
// snippet: outgoing calls
using System.Globalization;
using System.Text;
using Throttle.AspNetCore.Outgoing;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

var builder = WebApplication.CreateBuilder(args);

// The API allows two calls at once, and then one every three seconds.
builder.Services.AddThrottle(LimitBy.TokenBucket("upstream", capacity: 2, refill: "1/3s") with { OnlyByName = true });
builder.Services.AddThrottleMiddleware();

// Your client needs these two lines. It expects 10 calls a second, and leaves a margin of 250 ms.
builder.Services.AddThrottle(LimitBy.SlidingLog("calls", limit: 10, window: "1250ms") with { OnlyByName = true });
builder.Services.AddHttpClient("upstream").AddThrottle(options => options.Ask = _ => new([]) { Rule = "calls" });

var app = builder.Build();
app.MapGet("/upstream", () => "an answer").RequireThrottle("upstream");
app.MapGet("/report", async (HttpRequest request, IHttpClientFactory clients, CancellationToken cancellationToken) =>
{
    var client = clients.CreateClient("upstream");
    var report = new StringBuilder();
    for (var call = 1; call <= 4; call++)
    {
        var start = TimeProvider.System.GetTimestamp();
        using var answer = await client.GetAsync($"{request.Scheme}://{request.Host}/upstream", cancellationToken);
        var took = TimeProvider.System.GetElapsedTime(start);
        report.Append(CultureInfo.InvariantCulture, $"call {call}: {(int)answer.StatusCode} after {took.TotalMilliseconds:0} ms\n");
    }

    return report.ToString();
});
app.Run();
// end snippet
