using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Http;

/// <summary><c>POST /v1/pause</c> holds back all callers of some buckets.</summary>
internal sealed class PauseEndpoint(IThrottle throttle, IRules rules)
{
    /// <summary>Adds the endpoint to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes) => routes
        .MapPost("/v1/pause", ActivatorUtilities.CreateInstance<PauseEndpoint>(routes.ServiceProvider).PauseAsync)
        .AsApi("pause").Asks(checksRules: true).Fails(503);

    /// <summary>Pauses the buckets of a request for all callers</summary>
    /// <remarks>
    /// Use this when the API behind the limit has answered with Retry-After. The pause takes no permits. A request whose wait is long enough
    /// is answered at its end, with a delay that keeps the rule's rate. Others are refused until then. If some of the rules depend on the attribute host,
    /// only their buckets pause. Of two pauses, the one that ends later counts. Answers 503 if a bucket could not be paused.
    /// </remarks>
    [OwnIdempotency]
    public async Task<Ok<Bodies.PauseAnswer>> PauseAsync(HttpContext context, Body<Bodies.PauseRequest> body)
    {
        var asked = body.Value;
        var hasKey = asked.Rule is { } id && rules.Current is var set && set.IndexOf(id) is >= 0 and var index && set.Rules[index].Key.Count > 0;
        if (asked is { Rule: null } and ({ Attributes: null } or { Key: not null }) || (hasKey && asked is { Attributes: null, Key: null }))
        {
            throw new ApiProblemException(asked.Key is null
                ? new(400, "missing-field", "attributes is missing; use those of a request, or the rule and the key of a bucket.") { Field = "attributes" }
                : new ApiProblem(400, "missing-field", "key needs rule; add the rule that has this bucket.") { Field = "rule" });
        }

        var request = new ThrottleRequest(asked.Attributes?.Value ?? default) { Rule = asked.Rule, Key = asked.Key };
        KeyLength.Check(rules.Current, request.Attributes, "");
        KeyLength.Check(asked.Key ?? "", "key");
        context.CheckRules(rules.Current, request);
        var state = await Misuse.CatchAsync((paused, cancelled) => throttle.PauseAsync(paused, asked.Duration, cancelled), request, "", context.RequestAborted)
            .ConfigureAwait(false);
        var buckets = state.OrThrow().Rules.Select(rule => new Bodies.PausedBucket(rule.Rule.Id, rule.Key, Seconds.Of(rule.RetryAfter.Ticks) ?? 0));
        return TypedResults.Ok(new Bodies.PauseAnswer(!state.IsAllowed, Seconds.Of(state.RetryAfter.Ticks) ?? 0, buckets));
    }
}
