using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Answers;
using Throttle.Benchmarks.Measuring;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Time;
using Throttle.Server.Http;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Compares the endpoint <c>POST /v1/acquire</c>, which reads and writes JSON by hand, with the typed form that all other endpoints have.
/// Both run completely, but without a server around them.
/// </summary>
internal static class Endpoint
{
    private const string Typed = "typed";

    public static async Task RunAsync(Session session)
    {
        await using var throttle = Local.Ours();
        var services = new ServiceCollection().AddLogging();
        HttpJson.AddTo(services, HttpJson.Default);
        await using var provider = services.BuildServiceProvider();
        var typed = RequestDelegateFactory.Create((HttpContext context, Body<Bodies.AcquireRequest> body) => AskAsync(throttle, context, body.Value), new() { ServiceProvider = provider });
        var table = new Comparison(session, "Endpoint", Typed);
        await table.AddAsync(
            "POST /v1/acquire",
            [
                Requests("by hand", new AcquireEndpoint(throttle, throttle.Rules, new(throttle)).HandleAsync, provider),
                Requests(Typed, typed.RequestDelegate, provider),
            ]);
    }

    /// <summary>Returns a contender that sends the same request again and again.</summary>
    private static Contender Requests(string name, RequestDelegate endpoint, IServiceProvider services)
    {
        var body = new ReadOnlySequence<byte>("""{"attributes":{"user":"42"}}"""u8.ToArray());
        var context = new DefaultHttpContext { RequestServices = services };
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream.Null));
        (context.Request.Method, context.Request.ContentType, context.Request.ContentLength) = (HttpMethods.Post, "application/json", body.Length);
        return Loops.ByCallers(name, 1, async _ =>
        {
            context.Response.Headers.Clear();
            context.Features.Set<IRequestBodyPipeFeature>(new RequestBody(PipeReader.Create(body)));
            await endpoint(context);
            return Loops.Must(context.Response.StatusCode == StatusCodes.Status200OK);
        });
    }

    private static async Task<JsonHttpResult<Bodies.Answer>> AskAsync(LocalThrottle throttle, HttpContext context, Bodies.AcquireRequest asked)
    {
        var request = new ThrottleRequest(asked.Attributes?.Value ?? default, asked.Cost, asked.Wait) { Rule = asked.Rule, Key = asked.Key };
        KeyLength.Check(throttle.Rules.Current, request.Attributes, "");
        var decision = await throttle.ReserveAsync(request, context.RequestAborted);
        RateLimitFields.Set(context.Response.Headers, decision);
        return TypedResults.Json(AnswerOf(decision), statusCode: ApiProblem.StatusOf(decision));
    }

    private static Bodies.Answer AnswerOf(Decision decision) => new(
        decision.IsAllowed,
        decision.Rules.Count == 0 ? false : null,
        decision.Rules.Count == 0 ? "no rule matches" : null,
        decision.Rule?.Id,
        decision.Key,
        decision.Limit,
        decision.Remaining,
        Ticks.ToSeconds(decision.RetryAfter.Ticks),
        Seconds.Of(decision.ResetAfter.Ticks),
        Ticks.ToSeconds(decision.Delay.Ticks),
        decision.NeverFits,
        Seconds.Of(decision.At),
        decision.Lease,
        decision.Hold,
        null,
        decision.Error?.ToString(),
        [.. decision.Rules.Select(AnswerOf)]);

    private static Bodies.RuleAnswer AnswerOf(RuleDecision said) => new(
        said.Rule.Id,
        said.Key,
        said.Rule.Mode,
        said.Rule.Override?.Key,
        said.IsAllowed,
        said.Limiter.Limit,
        said.Limiter.Remaining,
        Ticks.ToSeconds(said.RetryAfter.Ticks),
        Seconds.Of(said.ResetAfter.Ticks),
        Ticks.ToSeconds(said.Delay.Ticks),
        said.Limiter.NeverFits,
        said.Lease,
        said.Error?.ToString());

    private sealed record RequestBody(PipeReader Reader) : IRequestBodyPipeFeature;
}
