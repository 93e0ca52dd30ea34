using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary><c>/v1/failed/{rule}/{key}</c>: shows work that failed for good, puts it back into the queue, or deletes it.</summary>
internal sealed class FailedWorkEndpoint(IWorkQueues queues, IRules rules)
{
    private const int DefaultPage = 100;
    private const int MaxPage = 1_000;
    private const int PageBytes = 1 << 20;

    // A page of a rule does not split a key of up to this size, for callers that pass the last key as after.
    private const int WholeKeyItems = WorkLimits.MaxFailed;
    private const int WholeKeyBytes = WorkLimits.MaxFailedBytes;

    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes, IWorkQueues queues, IRules rules)
    {
        var endpoint = new FailedWorkEndpoint(queues, rules);
        routes.MapMethods("/v1/failed/{rule}", ApiRoutes.Reading, endpoint.ShowOrListAsync).AsApi("showFailed").Needs(TokenPolicies.Read);
        routes.MapMethods("/v1/failed/{rule}/{**key}", ApiRoutes.Reading, endpoint.ShowAsync).AsApi("showFailedKeyed")
            .Needs(TokenPolicies.Read);
        foreach (var (key, keyed) in ApiRoutes.WithoutAndWithKey)
        {
            routes.MapPost($"/v1/failed/{{rule}}{key}", endpoint.PutBackAsync).AsApi($"putBack{keyed}").Fails(429)
                .Needs(TokenPolicies.Edit);
            routes.MapDelete($"/v1/failed/{{rule}}{key}", endpoint.RemoveAsync).AsApi($"removeFailed{keyed}").Needs(TokenPolicies.Edit);
        }
    }

    /// <summary>Lists the dead letters of a whole rule</summary>
    /// <remarks>
    /// The answer lists the work of all keys that has failed for good or has expired, in pages, ordered by key. With key in the query, it lists only
    /// that key. For a rule without key attributes, it lists the rule's one queue, unless the query has limit.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key, for a key that cannot be part of a path, such as '..'.</param>
    /// <param name="limit">1 to 1000; 100 by default. A page ends at this many items or 1 MiB, but first finishes a small key.</param>
    /// <param name="after">The field next of the previous page.</param>
    public async Task<Ok<Bodies.FailedList>> ShowOrListAsync(HttpContext context, string rule, string? key, string? limit, string? after)
    {
        var current = rules.Current;
        var index = current.IndexOf(rule);
        if (key is not null || (limit is null && index >= 0 && current.Rules[index].Key.Count == 0))
        {
            return await ShowAsync(rule, key, limit, after, context.RequestAborted).ConfigureAwait(false);
        }

        var most = QueryNames.Number("limit", limit, 1, MaxPage) ?? DefaultPage;
        return TypedResults.Ok(await WorkCall.CatchAsync(() => ListAsync(rule, after, most, context.RequestAborted)).ConfigureAwait(false));
    }

    /// <summary>Lists work that failed for good</summary>
    /// <remarks>The oldest first, in pages. Work that has exceeded max-age is among it.</remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="limit">1 to 1000; 100 by default. A page ends at this many items, or at 1 MiB.</param>
    /// <param name="after">The field next of the previous page.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.FailedList>> ShowAsync(
        string rule, string? key, string? limit, string? after, CancellationToken cancellationToken)
    {
        var most = QueryNames.Number("limit", limit, 1, MaxPage) ?? DefaultPage;
        var failedAfter = string.IsNullOrEmpty(after) ? 0 : DeadLetterCursor.Parse(after).FailedAt;
        if (failedAfter == DeadLetterCursor.EndOfKey)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("after", $"'{after}'", "the field next of the previous page"));
        }

        var name = rules.Current.ConcealKey(rule, key ?? "");
        var page = await WorkCall.CatchAsync(() => ListKeyAsync(rule, name, failedAfter, most, cancellationToken))
            .ConfigureAwait(false);
        return TypedResults.Ok(page);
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

    private async ValueTask<Bodies.FailedList> ListAsync(string rule, string? after, long most, CancellationToken cancellationToken)
    {
        var page = new List<Bodies.FailedWork>();
        var bytes = 0L;
        var keyItems = 0;
        var keyBytes = 0L;
        DeadLetterCursor? last = null;
        await foreach (var (key, item) in ReadAsync(rule, after, cancellationToken).ConfigureAwait(false))
        {
            if (key != last?.Key)
            {
                keyItems = 0;
                keyBytes = 0;
            }

            var isFull = page.Count >= most || bytes >= PageBytes;
            if (isFull && keyItems == 0)
            {
                return new(rule, "", page) { Next = new DeadLetterCursor(last!.Key, DeadLetterCursor.EndOfKey).ToString() };
            }

            if (isFull && (keyItems >= WholeKeyItems || keyBytes >= WholeKeyBytes))
            {
                return new(rule, "", page) { Next = last!.ToString() };
            }

            page.Add(Show(item) with { Key = key });
            bytes += item.Bytes;
            keyItems++;
            keyBytes += item.Bytes;
            last = new(key, item.FailedAt);
        }

        return new(rule, "", page);
    }

    private IAsyncEnumerable<DeadLetter> ReadAsync(string rule, string? after, CancellationToken cancellationToken)
    {
        var cursor = after is null ? null : DeadLetterCursor.Parse(after);
        var laterKeys = queues.ListDeadLettersAsync(rule, cursor?.Key, cancellationToken);
        if (cursor is null or { FailedAt: DeadLetterCursor.EndOfKey })
        {
            return laterKeys;
        }

        var restOfKey = queues.ReadDeadLettersAsync(rule, cursor.Key, cursor.FailedAt, cancellationToken);
        return restOfKey.Select(item => new DeadLetter(cursor.Key, item)).Concat(laterKeys);
    }

    private async ValueTask<Bodies.FailedList> ListKeyAsync(
        string rule, string key, long failedAfter, long most, CancellationToken cancellationToken)
    {
        var page = new List<Bodies.FailedWork>();
        var bytes = 0L;
        var last = failedAfter;
        await foreach (var item in queues.ReadDeadLettersAsync(rule, key, failedAfter, cancellationToken).ConfigureAwait(false))
        {
            // On a silo of 0.3.0, items can share an instant. A cursor cannot point between them.
            if ((page.Count >= most || bytes >= PageBytes) && item.FailedAt != last)
            {
                return new(rule, key, page) { Next = new DeadLetterCursor("", last).ToString() };
            }

            page.Add(Show(item));
            bytes += item.Bytes;
            last = item.FailedAt;
        }

        return new(rule, key, page);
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
