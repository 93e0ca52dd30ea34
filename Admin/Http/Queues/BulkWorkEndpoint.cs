using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>Retries or deletes all dead letters, and clears queues.</summary>
/// <remarks>
/// These calls have their own routes, so that a missing id or key never widens another call. They go on if their caller leaves, so that
/// the audit log gets every change.
/// </remarks>
internal sealed class BulkWorkEndpoint(IWorkQueues queues, IRules rules, AuditTrail trail)
{
    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<BulkWorkEndpoint>(routes.ServiceProvider);
        routes.MapPost("/v1/rules/{id}/retry-failed", endpoint.RetryAsync).AsApi("retryAllFailed").Needs(TokenPolicies.Edit);
        routes.MapPost("/v1/rules/{id}/remove-failed", endpoint.RemoveAsync).AsApi("removeAllFailed").Needs(TokenPolicies.Edit);
        routes.MapPost("/v1/rules/{id}/clear-queue", endpoint.ClearAsync).AsApi("clearQueue").Needs(TokenPolicies.Edit);
    }

    /// <summary>Retries all dead letters of a key or a rule</summary>
    /// <remarks>
    /// They join their queue as it has room, the oldest first, and are listed as dead letters until then. A rule with many keys can take
    /// minutes. After a failure, some keys may be done; repeat the call.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="body">The key, or all keys.</param>
    public Task<Ok<Bodies.WorkCount>> RetryAsync(HttpContext context, string id, Body<Bodies.DeadLettersRequest> body)
    {
        var key = KeyOf(body.Value);
        var note = context.NoteOf(body.Value.Reason, "reason");
        return RunAsync(note, AuditActions.RetryFailed, id, key, () => key is null
            ? queues.RetryDeadLettersAsync(id, CancellationToken.None)
            : queues.RetryDeadLettersAsync(id, key, CancellationToken.None));
    }

    /// <summary>Deletes all dead letters of a key or a rule, for good</summary>
    /// <remarks>A rule with many keys can take minutes. After a failure, some keys may be done; repeat the call.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="body">The key, or all keys.</param>
    public Task<Ok<Bodies.WorkCount>> RemoveAsync(HttpContext context, string id, Body<Bodies.DeadLettersRequest> body)
    {
        var key = KeyOf(body.Value);
        var note = context.NoteOf(body.Value.Reason, "reason");
        return RunAsync(note, AuditActions.RemoveFailed, id, key, () => key is null
            ? queues.RemoveDeadLettersAsync(id, CancellationToken.None)
            : queues.RemoveDeadLettersAsync(id, key, CancellationToken.None));
    }

    /// <summary>Cancels all waiting work of a queue, for good</summary>
    /// <remarks>Deliveries that are under way go on. The dead letters stay, and a retry of them ends.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="body">The key.</param>
    public Task<Ok<Bodies.WorkCount>> ClearAsync(HttpContext context, string id, Body<Bodies.ClearQueueRequest> body)
    {
        var key = body.Value.Key;
        var note = context.NoteOf(body.Value.Reason, "reason");
        return RunAsync(note, AuditActions.ClearQueue, id, key, () => queues.ClearAsync(id, key, CancellationToken.None));
    }

    /// <summary>Returns the key that a request names; null for all keys.</summary>
    private static string? KeyOf(Bodies.DeadLettersRequest request) => request switch
    {
        { Key: null, AllKeys: false } => throw new ApiProblemException(
            new ApiProblem(400, "missing-field", "key is missing; name one key, or send \"allKeys\":true.") { Field = "key" }),
        { Key: not null, AllKeys: true } => throw new ApiProblemException(
            ApiProblem.InvalidField("allKeys", "true", "either key or allKeys")),
        _ => request.Key,
    };

    private async Task<Ok<Bodies.WorkCount>> RunAsync(EditNote note, string action, string rule, string? key, Func<ValueTask<long>> change)
    {
        var recordedKey = key is null ? null : NormalKeyOf(rule, key);
        await SocketThreads.LeaveAsync();
        long count;
        try
        {
            count = await WorkCall.CatchAsync(change).ConfigureAwait(false);
        }
        catch (FailureException)
        {
            // A part of the items may have changed.
            await trail.RecordAsync(note, action, rule, recordedKey, "unknown", "unknown").ConfigureAwait(false);
            throw;
        }

        await trail.RecordAsync(note, action, rule, recordedKey, count.ToString(CultureInfo.InvariantCulture), "0").ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.WorkCount(count));
    }

    /// <summary>Checks a key, and returns the form in which an erasure finds it in the audit log.</summary>
    private string NormalKeyOf(string rule, string key)
    {
        KeyLength.Check(key, "The key");
        var current = rules.Current;
        var index = current.IndexOf(rule);
        return index < 0 ? key : current.Rules[index].NormalizeKey(key);
    }
}
