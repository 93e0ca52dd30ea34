// A gateway for OpenAI's chat and Responses APIs, and for Anthropic's Messages API. It limits each user's requests, tokens and
// concurrent calls. --Upstream is the model server's URL, without /v1. Without it, a stand-in answers chat calls:
//
//   dotnet run --project samples/LlmGateway
//   curl -i http://localhost:5000/v1/chat/completions -H 'X-User: 42' -d '{"messages":[{"role":"user","content":"Count to ten"}]}'
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Samples.LlmGateway;

var app = WebApplication.Create(args);
var refill = Rate.Parse(app.Configuration["Refill"] ?? "1000000/h");
var usageWait = app.Configuration.GetValue("UsageWait", TimeSpan.FromSeconds(5));
using var model = new ModelServer(app.Configuration["Upstream"], usageWait);

// The debt lets a call be charged in full even if it costs more than its user has left.
// snippet: gateway rules
var tokens = new TokenBucketSpec(1_000_000, refill) { Debt = 10_000_000 };
await using var throttle = new LocalThrottle(
    LimitBy.TokenBucket("requests", capacity: 60, refill: "60/m", "user"),
    LimitBy.Concurrency("running", limit: 4, lease: "10m", "user"),
    new Rule { Id = "tokens", Key = ["user"], Cost = Cost.Parse("input + 6 * output"), Limit = tokens });

// end snippet

app.Use(SdkError.CatchAsync);
app.MapPost(ModelCall.Chat, context => ServeAsync(context));
app.MapPost("/v1/responses", context => ServeAsync(context));
app.MapPost("/v1/messages", context => ServeAsync(context));
app.MapPost("/v1/messages/count_tokens", context => ServeAsync(context, onlyRule: "requests"));
app.MapPost("/v1/responses/input_tokens", context => ServeAsync(context, onlyRule: "requests"));
app.MapGet("/v1/models/{id?}", context => ServeAsync(context, onlyRule: "requests"));
app.MapFallback("{**path}", context => SdkError.WriteAsync(context.Response, 404, "The gateway does not offer this API."));
await app.RunAsync();

async Task ServeAsync(HttpContext context, string? onlyRule = null)
{
    // A client can write any header. Take the user from your authentication, or let a proxy replace this one.
    if (context.Request.Headers["X-User"] is not [{ Length: > 0 and <= 200 } user])
    {
        throw new BadHttpRequestException("Send one header X-User of 1 to 200 characters.");
    }

    // snippet: gateway
    var call = await ModelCall.ReadAsync(context.Request);
    var request = new ThrottleRequest([("user", user), .. call.Estimate.ToAttributes()]) { Rule = onlyRule };
    await using var hold = await throttle.HoldAsync(request, context.RequestAborted);
    RateLimitFields.Set(context.Response.Headers, hold.Decision);
    if (!hold.Decision.IsAllowed)
    {
        await SdkError.RefuseAsync(context.Response, hold.Decision);
        return;
    }

    var usage = new UsageReader(call.Estimate);
    try
    {
        await model.RelayAsync(context, call, usage);
    }
    finally
    {
        await hold.SettleAsync(attributes: usage.Total().ToAttributes(), cancellationToken: CancellationToken.None);
    }

    // end snippet
}
