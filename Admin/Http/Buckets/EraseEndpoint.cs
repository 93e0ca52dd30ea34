using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary><c>/v1/erase</c>: erases the data of a customer. The value is in the body, so that no access log has it.</summary>
internal sealed class EraseEndpoint(IErasure erasure, IRules rules, AuditTrail trail, AnswerReplay answers, IRuleHistory? history = null)
{
    /// <summary>Adds the endpoint to the server's routes, if the engine can erase.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        if (routes.ServiceProvider.GetService<IErasure>() is not null)
        {
            routes.MapPost("/v1/erase", ActivatorUtilities.CreateInstance<EraseEndpoint>(routes.ServiceProvider).EraseAsync)
                .WithTags("Buckets").AsApi("erase").Fails(503).Needs(TokenPolicies.Admin);
        }
    }

    /// <summary>Erases a customer under all rules, for good</summary>
    /// <remarks>
    /// Deletes the customer's buckets, balances, queued work and overrides, and removes its keys from the audit log and from recent decisions.
    /// Repeat the request after a failure. The answer names the customer, so it is not stored for an Idempotency-Key.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="body">The customer.</param>
    [OwnIdempotency]
    public async Task<Ok<Bodies.EraseAnswer>> EraseAsync(HttpContext context, Body<Bodies.EraseRequest> body)
    {
        var (asked, set, note) = (body.Value, rules.Current, context.NoteOf(body.Value.Reason, "reason"));
        await SocketThreads.LeaveAsync();
        var former = FormerKeys.Of(await RemovedRules.ListAsync(history, context.RequestAborted)
            .DistinctBy(rule => (rule.Id, rule.BucketsId, rule.Key)).ToListAsync(context.RequestAborted).ConfigureAwait(false));
        if (asked.Attribute is { } attribute && !set.Rules.SelectMany(rule => rule.Key).Concat(former.Parts).Any(part => part.Attribute == attribute))
        {
            throw new ApiProblemException(ApiProblem.InvalidField("attribute", $"'{attribute}'", "an attribute in the key of a rule"));
        }

        var customer = new CustomerKeys(set, asked.Value, asked.Attribute, former);
        var overrides = rules.Overrides.All().Where(one => customer.HasPattern(one.Rule, one.Key)).ToArray();
        var (found, warning) = await erasure.EraseAsync(customer, overrides, asked.DryRun, context.RequestAborted).ConfigureAwait(false);
        var buckets = found.Where(one => customer.Has(one.Owner, one.Key)).ToList();
        if (!asked.DryRun)
        {
            answers.Erase(customer);
            await trail.RecordAsync(note, AuditActions.Erase, null, null, $"{buckets.Count + overrides.Length}", "0").ConfigureAwait(false);
        }

        return TypedResults.Ok(new Bodies.EraseAnswer(!asked.DryRun, Sorted(set, buckets), Sorted(set, overrides.Select(one => (one.Rule, one.Key))))
        {
            Kept = found.Count > buckets.Count ? Sorted(set, found.Except(buckets)) : null,
            Warning = warning,
        });
    }

    private static Bodies.ErasedKey[] Sorted(RuleSet set, IEnumerable<(string Owner, string Key)> keys) =>
        [.. keys.Select(one => new Bodies.ErasedKey(set.RuleIdOf(one.Owner), one.Key)).OrderBy(one => one.Rule, StringComparer.Ordinal).ThenBy(one => one.Key, StringComparer.Ordinal)];
}
