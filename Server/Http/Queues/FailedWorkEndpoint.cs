using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary><c>/v1/failed/{rule}/{key}</c>: shows work that failed for good, puts it back into the queue, or deletes it.</summary>
internal sealed class FailedWorkEndpoint(IWorkQueues queues)
{
    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes, IWorkQueues queues)
    {
        var endpoint = new FailedWorkEndpoint(queues);
        foreach (var (key, keyed) in ApiRoutes.WithoutAndWithKey)
        {
            routes.MapMethods($"/v1/failed/{{rule}}{key}", ApiRoutes.Reading, endpoint.ShowAsync).AsApi($"showFailed{keyed}").RequireAuthorization(TokenPolicies.Read);
            routes.MapPost($"/v1/failed/{{rule}}{key}", endpoint.PutBackAsync).AsApi($"putBack{keyed}").Fails(429).RequireAuthorization(TokenPolicies.Edit);
            routes.MapDelete($"/v1/failed/{{rule}}{key}", endpoint.RemoveAsync).AsApi($"removeFailed{keyed}").RequireAuthorization(TokenPolicies.Edit);
        }
    }

    /// <summary>Lists work that failed for good</summary>
    /// <remarks>The oldest first, at most 100.</remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.FailedList>> ShowAsync(string rule, string? key, CancellationToken cancellationToken)
    {
        var failed = await WorkCall.CatchAsync(() => queues.ListFailedAsync(rule, key ?? "", cancellationToken)).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.FailedList(rule, key ?? "", failed.Select(Show)));
    }

    /// <summary>Puts work that failed for good back at the end of the queue</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <param name="body">The work's id.</param>
    public async Task<Ok<Bodies.WorkPutBack>> PutBackAsync(string rule, string? key, Body<Bodies.PutBackRequest> body, CancellationToken cancellationToken)
    {
        var id = WorkCall.CheckId(body.Value.Id);
        WorkCall.Check(await WorkCall.CatchAsync(() => queues.PutBackAsync(rule, key ?? "", id, cancellationToken)).ConfigureAwait(false), id, "failed");
        return TypedResults.Ok(new Bodies.WorkPutBack(id));
    }

    /// <summary>Deletes work that failed for good</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="id">The work's id: 1 to 200 visible ASCII characters.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.WorkRemoved>> RemoveAsync(string rule, string? key, [Required] string? id, CancellationToken cancellationToken)
    {
        var name = WorkCall.CheckId(id);
        WorkCall.Check(await WorkCall.CatchAsync(() => queues.RemoveFailedAsync(rule, key ?? "", name, cancellationToken)).ConfigureAwait(false), name, "failed");
        return TypedResults.Ok(new Bodies.WorkRemoved(name));
    }

    private static Bodies.FailedWork Show(WorkItem item)
    {
        var isText = Utf8.IsValid(item.Payload.Span);
        return new(
            item.Id,
            item.Attempts,
            item.LastError,
            Ticks.ToUnixSeconds(item.EnqueuedAt),
            Ticks.ToUnixSeconds(item.FailedAt),
            item.ContentType,
            isText ? Encoding.UTF8.GetString(item.Payload.Span) : null,
            isText ? null : item.Payload.ToArray());
    }
}
