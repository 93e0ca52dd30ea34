using System.ComponentModel;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Throttle.Core.Rules;
using Throttle.Server.Access;

namespace Throttle.Server.Http;

/// <content>The stored state of rules: what changes do to it, renames that keep it, and purges that end it.</content>
internal sealed partial class RuleEndpoint
{
    private void MapState(IEndpointRouteBuilder readings, IEndpointRouteBuilder edits)
    {
        readings.MapPost("/v1/diff", PreviewAllAsync).AsApi("previewRules").Takes<Bodies.RuleSet>(RuleBody.Json, RuleBody.Yaml);
        readings.MapMethods("/v1/rules/{id}/effects", ApiRoutes.Reading, ShowEffects).AsApi("showEffects").Fails(404);
        edits.MapPost("/v1/rules/{id}/rename", RenameAsync).AsApi("renameRule").Fails(404);
        edits.MapPost("/v1/rules/{id}/purge", PurgeAsync).AsApi("purgeRule").Fails(404);
    }

    /// <summary>Shows what replacing all rules would change, and changes nothing</summary>
    /// <remarks>Answers 400 with every fault if the rules are invalid.</remarks>
    /// <param name="request">The request, whose body contains the rules.</param>
    public async Task<Ok<Bodies.RuleDifference>> PreviewAllAsync(HttpRequest request)
    {
        var next = await RuleBody.ReadSetAsync(request.HttpContext).ConfigureAwait(false);
        var before = rules.Current;
        return TypedResults.Ok(DifferenceOf(before.Version, before.Rules, before.Version + 1, next));
    }

    /// <summary>Shows what deleting a rule, resetting one of its keys or purging it would do to stored state</summary>
    /// <param name="id">The rule's id.</param>
    public Ok<Bodies.RuleEffects> ShowEffects(string id)
    {
        var set = rules.Current;
        var rule = set.IndexOf(id) is >= 0 and var index ? set.Rules[index] : throw NoSuchRule(id);
        var effects = new Bodies.RuleEffects(
            StateEffects.OfRemoval(rule).Select(Bodies.Effect.Of),
            [Bodies.Effect.Of(StateEffects.OfReset(rule))],
            [Bodies.Effect.Of(StateEffects.OfPurge(id))]);
        return TypedResults.Ok(effects with { Warnings = WarningAnswers.ListOf([rule]) });
    }

    /// <summary>Gives a rule another id, and keeps its buckets, overrides, holds and leases</summary>
    /// <remarks>The rule gets the field buckets, and instead-of of other rules follows. The token must be valid for all rules.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="body">The new id.</param>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="comment">The reason for the edit, for the history.</param>
    public async Task<Ok<Bodies.VersionAnswer>> RenameAsync(
        HttpContext context, string id, Body<Bodies.RenameRequest> body, [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch, string? comment)
    {
        context.CheckAllRules();
        var current = await EditAsync(
            ExpectedVersion(ifMatch),
            context.NoteOf(comment),
            before => before.IndexOf(id) is >= 0 and var index ? before.Renamed(index, body.Value.To) : throw NoSuchRule(id),
            context.RequestAborted).ConfigureAwait(false);
        SetEdited(context, current);
        return TypedResults.Ok(new Bodies.VersionAnswer(current.Version));
    }

    /// <summary>Ends all buckets of a rule for good, balances included</summary>
    /// <remarks>
    /// The rule is in force, or is a removed one that the history still has. The rules get a new version, so with If-Match a repeated request
    /// cannot purge twice. No rollback undoes a purge.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="comment">The reason, for the audit log and the history.</param>
    public async Task<Ok<Bodies.VersionAnswer>> PurgeAsync(
        HttpContext context, string id, [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch, string? comment)
    {
        var (before, expected, note) = (rules.Current, ExpectedVersion(ifMatch), context.NoteOf(comment));
        var name = before.IndexOf(id) >= 0 ? id : await FindRestingAsync(context, before, id).ConfigureAwait(false);

        // Never on another version, where the name could mean other buckets.
        var current = await rules.PurgeAsync(name, expected ?? before.Version, note, context.RequestAborted).ConfigureAwait(false);
        SetTag(context, current);
        return TypedResults.Ok(new Bodies.VersionAnswer(current.Version));
    }

    /// <summary>Keeps a token for some rules from taking over the buckets of another one.</summary>
    private static void CheckBuckets(HttpContext context, RuleSet before, Rule rule)
    {
        if (rule.BucketsId != before.BucketsIdOf(rule.Id))
        {
            context.CheckAllRules();
        }
    }

    /// <summary>The same for a new rule whose id names resting buckets. They belong to the rule that had them last.</summary>
    private async Task CheckRestingAsync(HttpContext context, Rule rule)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token } && rules.Current.IndexOf(rule.Id) < 0
            && await RemovedRules.ListAsync(history, context.RequestAborted)
                .FirstOrDefaultAsync(former => former.BucketsId == rule.BucketsId, context.RequestAborted).ConfigureAwait(false) is { } last
            && !token.Covers(last.Id))
        {
            context.CheckAllRules();
        }
    }

    /// <summary>Returns the id under which the buckets of a removed rule rest. A mistyped id must not look like a successful purge.</summary>
    private async Task<string> FindRestingAsync(HttpContext context, RuleSet current, string id)
    {
        // The buckets may have belonged to other rules in the meantime.
        context.CheckAllRules();
        var removed = await RemovedRules.FindAsync(history, id, context.RequestAborted).ConfigureAwait(false) ?? throw NoSuchRule(id);
        var owner = current.RuleIdOf(removed.BucketsId);
        return current.IndexOf(owner) < 0 ? removed.BucketsId : throw new ApiProblemException(
            409, "buckets-in-use", $"The buckets of '{id}' now belong to rule '{owner}'; name that rule to purge them.");
    }
}
