using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Throttle.Tests.AspNetCore.Samples;

/// <summary>The gateway between the SDKs of OpenAI and Anthropic, and a mock that plays the script in a call's API key.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GatewaySdkTests(GatewayFixture gateway) : IClassFixture<GatewayFixture>
{
    private int _waiting;

    [ClientFact("llm-sdks.mjs", "openai")]
    public async Task Sdks_OnEachApi_UnderstandTheAnswersAndPayWhatTheyUsed()
    {
        gateway.Answer = PlayAsync;

        await ClientScript.CheckAsync("llm-sdks.mjs", "openai", gateway.Client.BaseAddress!.Port);

        await Eventually.IsTrueAsync(() => Volatile.Read(ref _waiting) == 0, "each stopped call has ended at the model server");
    }

    private async Task PlayAsync(HttpContext context)
    {
        var request = context.Request;
        var key = $"{request.Headers.Authorization}{request.Headers["X-Api-Key"]}".Split(' ')[^1];
        var script = JsonNode.Parse(Convert.FromBase64String(key))!;
        var end = (string?)script["end"];
        using var reader = new StreamReader(request.Body);
        var echo = $"{request.Method} {request.Path}{request.QueryString} {(await reader.ReadToEndAsync()).Length}";
        if (end == "drop")
        {
            context.Abort();
        }
        else if (script["events"] is JsonArray events)
        {
            await StreamAsync(context, events, end);
        }
        else
        {
            await context.Response.WriteAsJsonAsync(script["json"] ?? new JsonObject { ["data"] = new JsonArray(echo) });
        }
    }

    private async Task StreamAsync(HttpContext context, JsonArray events, string? end)
    {
        context.Response.ContentType = "text/event-stream";
        await context.Response.Body.FlushAsync();
        foreach (var data in events)
        {
            var name = data!["type"] is { } type ? $"event: {type}\n" : "";
            await context.Response.WriteAsync($"{name}data: {data.ToJsonString()}\n\n");
        }

        if (end == "break")
        {
            throw new InvalidOperationException("Kestrel sends the events, and closes the connection without the last chunk.");
        }

        if (end == "wait")
        {
            Interlocked.Increment(ref _waiting);
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _waiting);
        }
    }
}
