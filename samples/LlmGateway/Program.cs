// A gateway for OpenAI's chat and Responses APIs, and for Anthropic's Messages API. It limits each user's requests, tokens and concurrent calls,
// and charges the tokens that were really used. --Upstream is the model server's URL, without /v1. Without it, a stand-in answers chat calls:
//
//   dotnet run --project samples/LlmGateway
//   curl -i http://localhost:5000/v1/chat/completions -H 'X-User: 42' -d '{"max_tokens":500,"messages":[{"role":"user","content":"Count to ten"}]}'
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Samples.LlmGateway;

var builder = WebApplication.CreateBuilder(args);
var refill = Rate.Parse(builder.Configuration["Refill"] ?? "1000000/h");
using var model = new ModelServer(builder.Configuration["Upstream"], builder.Configuration.GetValue("UsageWait", TimeSpan.FromSeconds(5)));

// The debt lets a call be charged in full even if it costs more than its user has left.
// snippet: gateway rules
builder.Services.AddSingleton<IThrottle>(_ => new LocalThrottle(
    LimitBy.TokenBucket("requests", capacity: 60, refill: "60/m", "user"),
    new Rule { Id = "tokens", Key = ["user"], Cost = Cost.Parse("input + 6 * output"), Limit = new TokenBucketSpec(1_000_000, refill) { Debt = 10_000_000 } },
    LimitBy.Concurrency("running", limit: 4, lease: "10m", "user")));

// end snippet

var app = builder.Build();
var throttle = app.Services.GetRequiredService<IThrottle>();
app.Use(async (context, next) =>
{
    try
    {
        await next(context);
    }
    catch (BadHttpRequestException e)
    {
        await SdkError.WriteAsync(context.Response, e.StatusCode, e.Message);
    }
});

foreach (var path in new[] { ModelCall.Chat, "/v1/responses", "/v1/messages" })
{
    app.MapPost(path, async context => await ChargeAsync(context, UserOf(context), await ModelCall.ReadAsync(context.Request, path)));
}

foreach (var path in new[] { "/v1/messages/count_tokens", "/v1/responses/input_tokens" })
{
    app.MapPost(path, async context => await PassAsync(context, path, (await ModelCall.ReadAsync(context.Request, path)).Body));
}

app.MapGet("/v1/models", context => PassAsync(context, "/v1/models"));

// Routing decodes every escape but that of a slash.
app.MapGet("/v1/models/{id}", (HttpContext context, string id) =>
    PassAsync(context, $"/v1/models/{Uri.EscapeDataString(id.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase))}"));
app.MapFallback("{**path}", context => SdkError.WriteAsync(context.Response, 404, "The gateway does not offer this API."));
app.Run();

async Task ChargeAsync(HttpContext context, string user, ModelCall call)
{
    // snippet: gateway
    await using var hold = await throttle.HoldAsync(new([("user", user), .. call.Estimate.ToAttributes()]), context.RequestAborted);
    RateLimitFields.Set(context.Response.Headers, hold.Decision);
    if (!hold.Decision.IsAllowed)
    {
        await SdkError.RefuseAsync(context.Response, hold.Decision);
        return;
    }

    var used = call.Estimate;
    try
    {
        used = await model.RelayAsync(context, call);
    }
    finally
    {
        await hold.SettleAsync(attributes: [.. used.ToAttributes()], cancellationToken: CancellationToken.None);
    }

    // end snippet
}

// These calls use no tokens, so they count only as requests.
async Task PassAsync(HttpContext context, string path, string? body = null)
{
    var decision = await throttle.AcquireAsync(new([("user", UserOf(context))]) { Rule = "requests" }, context.RequestAborted);
    RateLimitFields.Set(context.Response.Headers, decision);
    if (!decision.IsAllowed)
    {
        await SdkError.RefuseAsync(context.Response, decision);
        return;
    }

    await model.RelayAsync(context, new(path, body, new(0, 0), HidesUsage: false));
}

// A client can write any header. Take the user from your authentication, or let a proxy in front of the gateway replace this one.
static string UserOf(HttpContext context) => context.Request.Headers["X-User"] is [{ Length: > 0 and <= 200 } user]
    ? user
    : throw new BadHttpRequestException("Send one header X-User of 1 to 200 characters.");
