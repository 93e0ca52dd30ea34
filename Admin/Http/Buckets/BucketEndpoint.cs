using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Http;

/// <summary><c>/v1/buckets</c>: shows or resets a bucket, sets its factor, credits or debits it, and lists buckets.</summary>
internal sealed class BucketEndpoint(IThrottle throttle, AdminBuckets admin, IRules rules, IBucketList? list = null, IRuleHistory? history = null)
{
    private readonly BucketListing _listing = new(throttle, rules, list, history);

    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<BucketEndpoint>(routes.ServiceProvider);
        var reads = routes.MapGroup("").Needs(TokenPolicies.Read).Fails(400, 404);
        reads.MapMethods("/v1/buckets/{rule}", ApiRoutes.Reading, endpoint.ShowOrListAsync).AsApi("showBucket").Fails(501);
        reads.MapMethods("/v1/buckets/{rule}/{**key}", ApiRoutes.Reading, endpoint.ShowAsync).AsApi("showBucketKeyed");
        var refunds = routes.MapGroup("").Needs(TokenPolicies.Refund).Fails(400, 404, 409, 422, 503);
        refunds.MapPost("/v1/buckets/{rule}/credit", endpoint.CreditAsync).AsApi("credit");
        refunds.MapPost("/v1/buckets/{rule}/{key}/credit", endpoint.CreditAsync).AsApi("creditKeyed");
        refunds.MapPost("/v1/buckets/{rule}/debit", endpoint.DebitAsync).AsApi("debit");
        refunds.MapPost("/v1/buckets/{rule}/{key}/debit", endpoint.DebitAsync).AsApi("debitKeyed");
        var edits = routes.MapGroup("").Needs(TokenPolicies.Edit).Fails(400, 404, 503);
        foreach (var (key, keyed) in ApiRoutes.WithoutAndWithKey)
        {
            edits.MapPut($"/v1/buckets/{{rule}}{key}", endpoint.SetFactorAsync).AsApi($"setFactor{keyed}").Fails(409);
            edits.MapDelete($"/v1/buckets/{{rule}}{key}", endpoint.ResetAsync).AsApi($"resetBucket{keyed}");
        }
    }

    /// <summary>Shows one bucket; an unused bucket is shown as full</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Bucket>> ShowAsync(string rule, string? key, CancellationToken cancellationToken)
    {
        var bucket = await throttle.InspectAsync(rule, key ?? "", cancellationToken).ConfigureAwait(false) ?? throw BucketPath.NoSuchRule(rule);
        var standing = await throttle.StandingOfAsync(bucket, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(Bodies.Bucket.Of(bucket, standing));
    }

    /// <summary>Shows the bucket of a rule without key attributes, or lists the buckets of another rule</summary>
    /// <remarks>
    /// A rule without key attributes shows its one bucket, unless the query has limit. Otherwise the answer lists balances and the buckets that are not
    /// full, in pages, whether they are in memory or only stored. Answers 501 if the host cannot list its buckets. With key in the query, the bucket
    /// with this key is shown. For a removed rule, the answer lists the balances that rest; that needs a token for all rules.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key, for a key that cannot be part of a path, such as '..'.</param>
    /// <param name="limit">For a list: the most buckets on a page, 1 to 1000; 100 by default.</param>
    /// <param name="after">For a list: the field next of the previous page.</param>
    public async Task<Results<Ok<Bodies.BucketPage>, Ok<Bodies.Bucket>>> ShowOrListAsync(
        HttpContext context, string rule, string? key, string? limit, string? after)
    {
        var current = rules.Current;
        var isList = key is null && (limit is not null || current.IndexOf(rule) is not (>= 0 and var index) || current.Rules[index].Key.Count > 0);
        if (!isList)
        {
            QueryNames.Check(context.Request, ["key"]);
            return await ShowAsync(rule, key, context.RequestAborted).ConfigureAwait(false);
        }

        return TypedResults.Ok(await _listing.ListAsync(context, rule, limit, after).ConfigureAwait(false));
    }

    /// <summary>Sets the factor of an adaptive bucket</summary>
    /// <remarks>The factor is limited to the rule's floor and ceiling. Answers 409 if the rule is not settable.</remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="context">The request.</param>
    /// <param name="body">The factor.</param>
    public async Task<Ok<Bodies.Bucket>> SetFactorAsync(HttpContext context, string rule, string? key, Body<Bodies.FactorRequest> body)
    {
        var factor = Factor.From(body.Value.Factor) ?? throw new ApiProblemException(ApiProblem.InvalidField(
            "factor", body.Value.Factor.ToString(CultureInfo.InvariantCulture), "a number from 0 to 1000 with up to nine decimals"));
        try
        {
            _ = await admin.SetFactorAsync(context.NoteOf(), rule, key ?? "", factor).ConfigureAwait(false) ?? throw BucketPath.NoSuchRule(rule);
        }
        catch (FactorNotSettableException e)
        {
            throw new ApiProblemException(new ApiProblem(409, "factor-not-set", e.Message) { Field = "factor" });
        }

        return await ShowAsync(rule, key, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Resets a bucket</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="context">The request.</param>
    /// <param name="reason">The reason, for the audit log.</param>
    [OwnIdempotency]
    public async Task<Ok<Bodies.ResetAnswer>> ResetAsync(HttpContext context, string rule, string? key, string? reason)
    {
        var id = context.ReadId();
        context.NoteId(id);
        var (wasUsed, isRepeated) = await admin.ResetAsync(context.NoteOf(reason, nameof(reason)), rule, key ?? "", id).ConfigureAwait(false) ?? throw BucketPath.NoSuchRule(rule);
        context.MarkRepeated(isRepeated);
        return TypedResults.Ok(new Bodies.ResetAnswer(wasUsed));
    }

    /// <summary>Adds permits to a prepaid bucket</summary>
    /// <remarks>
    /// For rules with the algorithm credits. A credit is added only once for each id. A repeated credit adds nothing, and its answer has
    /// credited: false. A bucket remembers an id for 35 days. Answers 409 and adds nothing if the rule accepts no credits,
    /// if the bucket would hold more permits than its max, or if it has 20,000 ids. Answers 422 if the id was used for another amount.
    /// </remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key. Send a slash in it as %2F.</param>
    /// <param name="context">The request.</param>
    /// <param name="body">The credit.</param>
    [OwnIdempotency]
    public async Task<Ok<Bodies.CreditAnswer>> CreditAsync(HttpContext context, string rule, string? key, Body<Bodies.CreditRequest> body)
    {
        key = rules.Current.ConcealKey(rule, key ?? "");
        var (id, result) = await TransferAsync(context, rule, key, body.Value, isDebit: false).ConfigureAwait(false);
        var answer = new Bodies.CreditAnswer(
            rule, key, id, result.Outcome == CreditOutcome.Added, result.Present.Limit, result.Present.Remaining, result.Balance);
        var set = rules.Current;
        var index = set.IndexOf(rule);
        var lower = index < 0 ? null : PathGuids.FindLowerKey(set, index, set.Rules[index].NormalizeKey(key));
        return TypedResults.Ok(answer with { Warning = PathGuids.WarningFor(lower) });
    }

    /// <summary>Takes permits out of a prepaid bucket</summary>
    /// <remarks>
    /// For rules with the algorithm credits, for example after a chargeback. A debit counts only once for each id. Answers 409 and takes nothing
    /// if the balance would fall below the rule's debt. Answers 422 if the id was used for another amount, or for a credit.
    /// </remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key. Send a slash in it as %2F.</param>
    /// <param name="context">The request.</param>
    /// <param name="body">The debit.</param>
    [OwnIdempotency]
    public async Task<Ok<Bodies.DebitAnswer>> DebitAsync(HttpContext context, string rule, string? key, Body<Bodies.CreditRequest> body)
    {
        key = rules.Current.ConcealKey(rule, key ?? "");
        var (id, result) = await TransferAsync(context, rule, key, body.Value, isDebit: true).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.DebitAnswer(
            rule, key, id, result.Outcome == CreditOutcome.Added, result.Present.Limit, result.Present.Remaining, result.Balance));
    }

    private static ApiProblem? ProblemOf(string rule, Transfer transfer, CreditResult result) => result.Outcome switch
    {
        CreditOutcome.NotCredits when transfer.Plan is { } plan =>
            new(409, "not-credits", $"Plan '{plan}' of rule '{rule}' accepts no credits; name a plan with the algorithm credits.") { Field = "plan" },
        CreditOutcome.NotCredits => new(409, "not-credits", $"Rule '{rule}' accepts no credits; only rules with the algorithm credits do.") { Field = "rule" },
        CreditOutcome.TooMuch when result.HasTooManyIds => new(
            409,
            "too-many-ids",
            $"The key has had {Limits.MaxCreditIds} credits and debits in 35 days, and takes no more until the oldest is that old. "
            + "Charge single uses as requests."),
        CreditOutcome.TooMuch => new(409, "too-much", transfer.IsDebit
            ? $"The balance is {result.Balance}; a debit of {transfer.Permits} needs more debt than the rule allows."
            : $"The bucket holds {result.Balance} permits, and its limit is {result.Present.Limit}; {transfer.Permits} more do not fit.")
        {
            Field = "permits",
        },
        CreditOutcome.OtherAmount => new(
            422, "id-reused", $"The id '{ApiProblem.Shorten(transfer.Id)}' was used for another amount; use a new id for each credit and each debit.")
        {
            Field = "id",
        },
        _ => null,
    };

    private async Task<(string Id, CreditResult Result)> TransferAsync(HttpContext context, string rule, string key, Bodies.CreditRequest asked, bool isDebit)
    {
        var transfer = new Transfer(isDebit, asked.Permits, context.ReadId(asked.Id) ?? $"{Guid.NewGuid()}", asked.Plan);
        context.NoteId(transfer.Id);
        var result = await Misuse.CatchAsync(admin.TransferAsync(context.NoteOf(asked.Reason, "reason"), rule, key, transfer), "plan").ConfigureAwait(false)
            ?? throw BucketPath.NoSuchRule(rule);
        context.MarkRepeated(result.Outcome == CreditOutcome.Repeated);
        return ProblemOf(rule, transfer, result) is { } problem ? throw new ApiProblemException(problem) : (transfer.Id, result);
    }
}
