using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Http;

/// <summary><c>POST /v1/return</c> gives permits back; <c>POST /v1/renew</c> extends a lease.</summary>
/// <remarks>
/// A lease proves that its holder took the permits. Attributes prove nothing: anybody who knows them could refill the bucket of another
/// user. Giving permits back by attributes therefore needs a token with the scope refund.
/// </remarks>
internal sealed class ReturnEndpoint(IThrottle throttle, AdminBuckets admin, IRules rules, AnswerReplay replay)
{
    /// <summary>Adds <c>/v1/return</c>, which the console uses too.</summary>
    public static void MapReturn(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<ReturnEndpoint>(routes.ServiceProvider);
        routes.MapPost("/v1/return", endpoint.ReturnAsync).AsApi("return").Asks(checksRules: true).Fails(401, 403, 503);
    }

    /// <summary>Adds <c>/v1/renew</c>.</summary>
    public static void MapRenew(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<ReturnEndpoint>(routes.ServiceProvider);
        routes.MapPost("/v1/renew", endpoint.RenewAsync).AsApi("renew").Asks(checksRules: true).Fails(404, 503);
    }

    /// <summary>Gives permits back</summary>
    /// <remarks>
    /// Use the lease that holds the permits, or the attributes, cost and time of the original request. The rule and the key of a bucket can
    /// replace the attributes. Without a lease, this needs a token with the scope refund, if the server has tokens. Answers 503 if a rule
    /// could not take its permits back.
    /// </remarks>
    [ChecksScope]
    [OwnIdempotency]
    public async Task<Results<Ok<Bodies.ReturnAnswer>, ChallengeHttpResult>> ReturnAsync(HttpContext context, Body<Bodies.ReturnRequest> body)
    {
        var asked = body.Value;
        if (asked.Lease is { } lease)
        {
            return asked is { Attributes: null, Cost: null, At: null, Rule: null, Key: null, Reason: null, Id: null, PaidBy: null }
                ? TypedResults.Ok(new Bodies.ReturnAnswer(await EndLeaseAsync(context, lease).ConfigureAwait(false)))
                : throw Missing("lease", "lease cannot be combined with other fields; send only the lease.");
        }

        if (asked is { Attributes: null, Rule: null })
        {
            throw Missing("attributes", "attributes is missing; use the attributes of the original request, the rule and the key of its bucket, or a lease.");
        }

        if (asked is { Key: not null, Rule: null })
        {
            throw Missing("rule", "key needs rule; add the rule that has this bucket.");
        }

        if (!await context.MayAsync(TokenPolicies.Refund).ConfigureAwait(false))
        {
            return TypedResults.Challenge(null, [TokenPolicies.Refund]);
        }

        return TypedResults.Ok(await RefundAsync(context, asked).ConfigureAwait(false));
    }

    /// <summary>Renews a lease, which then lasts one lease time from now</summary>
    /// <remarks>Answers 404 if the lease is no longer held, and 503 if a bucket did not answer.</remarks>
    public async Task<Ok<Bodies.RenewAnswer>> RenewAsync(HttpContext context, Body<Bodies.RenewRequest> body)
    {
        var expiresAt = await UseAsync(throttle.RenewLeaseOrThrowAsync, body.Value.Lease, context).ConfigureAwait(false)
            ?? throw new ApiProblemException(new ApiProblem(
                404, "lease-not-held", "The lease is no longer held: it expired, was given back, or was never granted; acquire new permits.")
            {
                Field = "lease",
            });
        return TypedResults.Ok(new Bodies.RenewAnswer(true, Seconds.Of(expiresAt)));
    }

    private async Task<Bodies.ReturnAnswer> RefundAsync(HttpContext context, Bodies.ReturnRequest asked)
    {
        var attributes = asked.Attributes?.Value ?? default;
        KeyLength.Check(rules.Current, attributes, "");
        KeyLength.Check(asked.Key ?? "", "key");
        var granted = new ThrottleRequest(attributes, asked.Cost ?? 1) { Rule = asked.Rule, Key = asked.Key };
        context.CheckRules(rules.Current, granted);
        if (asked.PaidBy is not null)
        {
            context.CheckRules(rules.Current, granted with { Rule = asked.PaidBy });
        }

        var (note, given) = (context.NoteOf(asked.Reason, "reason"), context.ReadId(asked.Id));
        var (decision, id) = await Misuse.CatchAsync(
            (request, _) => admin.ReturnAsync(note, request, asked.At, given, asked.PaidBy), granted, "", CancellationToken.None)
            .ConfigureAwait(false);
        context.NoteId(id);
        context.MarkRepeated(decision.OrThrow().IsRepeated);
        return new(decision.IsReturnedWith(id), decision.Rules.Select(Bodies.Bucket.Of)) { Local = decision.IsLocal };
    }

    private async Task<bool> EndLeaseAsync(HttpContext context, string lease)
    {
        context.RequireAsk();
        var wasHeld = false;
        var earlier = await replay.RunAsync(context, Encoding.UTF8.GetBytes(lease), isEdit: false, async () =>
        {
            wasHeld = await UseAsync(throttle.EndLeaseOrThrowAsync, lease, context).ConfigureAwait(false);
            return wasHeld ? [] : null;
        }).ConfigureAwait(false);
        return wasHeld || earlier is not null;
    }

    private async ValueTask<T> UseAsync<T>(Func<string, CancellationToken, ValueTask<T>> use, string lease, HttpContext context)
    {
        try
        {
            context.CheckProof(rules.Current, lease);
            return await use(lease, context.RequestAborted).ConfigureAwait(false);
        }
        catch (FormatException)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("lease", $"'{ApiProblem.Shorten(lease)}'", "the field lease of an allowed answer"));
        }
    }

    private static ApiProblemException Missing(string field, string detail) => new(new ApiProblem(400, "missing-field", detail) { Field = field });
}
