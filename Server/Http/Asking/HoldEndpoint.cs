using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary><c>/v1/holds</c>: takes permits for an estimated cost, and corrects them when the real cost is known.</summary>
internal sealed class HoldEndpoint(IThrottle throttle, IRules rules, WaitingRequests waiting)
{
    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<HoldEndpoint>(routes.ServiceProvider);
        routes.MapPost("/v1/holds", endpoint.HoldAsync).AsApi("hold").Asks(checksRules: true).Gives<Bodies.Answer>(200, 429, 503).Fails(422).WithLimitHeaders(200, 429);
        routes.MapPost("/v1/holds/{hold}/settle", endpoint.SettleAsync).AsApi("settleHold").Asks(checksRules: true).Fails(404, 503);
        routes.MapDelete("/v1/holds/{hold}", endpoint.CancelAsync).AsApi("cancelHold").Asks(checksRules: true).Fails(404, 503);
    }

    /// <summary>Takes permits for an estimated cost</summary>
    /// <remarks>
    /// Answers like /v1/acquire. The field hold of an allowed answer is the hold's id. Settle it when the real cost is known. The answer comes
    /// when the permits may be used.
    /// </remarks>
    [OwnIdempotency]
    public async Task HoldAsync(HttpContext context, Body<Bodies.HoldRequest> body)
    {
        var asked = body.Value;
        KeyLength.Check(rules.Current, asked.Attributes.Value, "");
        var id = new RequestId(context.ReadId(asked.Id) ?? $"{Guid.NewGuid()}") { Lifetime = asked.Ttl ?? RequestId.DefaultLifetime, OnExpiry = asked.OnExpiry, IsHold = true };
        var request = new ThrottleRequest(asked.Attributes.Value, asked.Cost, asked.Wait) { Id = id };
        context.CheckRules(rules.Current, request);
        var decision = await Misuse.CatchAsync(
            waiting.AcquireAsync,
            request,
            "",
            context.RequestAborted).ConfigureAwait(false);
        RateLimitFields.Set(context.Response.Headers, decision);
        context.MarkRepeated(decision.IsRepeated);
        await JsonBody.WriteAsync(context, ApiProblem.StatusOf(decision), (decision, request.Id, false), DecisionJson.WriteAnswer).ConfigureAwait(false);
    }

    /// <summary>Corrects a hold to its real cost</summary>
    /// <remarks>
    /// Permits that were not needed come back. Missing ones are taken, as far as the bucket has them or the rule's debt allows; the field
    /// uncharged tells the rest. Leases end. Only the first call changes something; later ones get the same answer. Answers 404 if no bucket
    /// knows the hold, because its time is over. Answers 503 if a rule could not be settled; repeat the call then.
    /// </remarks>
    /// <param name="hold">The field hold of the answer.</param>
    /// <param name="body">The real cost.</param>
    /// <param name="context">The request.</param>
    [OwnIdempotency]
    public Task<Ok<Bodies.SettleAnswer>> SettleAsync(HttpContext context, string hold, Body<Bodies.SettleRequest> body) =>
        CorrectAsync(context, hold, body.Value.Cost, body.Value.Attributes?.Value ?? default);

    /// <summary>Gives back all permits of a hold</summary>
    /// <param name="context">The request.</param>
    /// <param name="hold">The field hold of the answer.</param>
    [OwnIdempotency]
    public Task<Ok<Bodies.SettleAnswer>> CancelAsync(HttpContext context, string hold) => CorrectAsync(context, hold, 0, default);

    private async Task<Ok<Bodies.SettleAnswer>> CorrectAsync(HttpContext context, string hold, long? cost, Attributes attributes)
    {
        IReadOnlyList<SettledRule> settled;
        try
        {
            context.CheckProof(rules.Current, hold);
            settled = (await throttle.SettleAsync(hold, cost, attributes, context.RequestAborted).ConfigureAwait(false)).OrThrow();
        }
        catch (FormatException)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("hold", $"'{ApiProblem.Shorten(hold)}'", "the field hold of an allowed answer"));
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            throw new ApiProblemException(Misuse.ProblemOf(e, ""));
        }

        if (settled.All(rule => rule.Settlement is null))
        {
            throw new ApiProblemException(new ApiProblem(
                404, "hold-not-known", "No bucket knows the hold: its time is over, or it was never granted. Its permits stay as they are.")
            {
                Field = "hold",
            });
        }

        context.MarkRepeated(settled.IsRepeated());
        return TypedResults.Ok(new Bodies.SettleAnswer(settled.Select(Bodies.SettledRule.Of)));
    }
}
