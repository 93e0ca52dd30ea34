using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary><c>/v1/queues/{rule}/{key}</c>: adds work to a queue, shows a queue, and cancels work.</summary>
internal sealed class QueueEndpoint(IWorkQueues queues, IRules rules)
{
    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes, IWorkQueues queues, IRules rules, bool acceptsWork)
    {
        var endpoint = new QueueEndpoint(queues, rules);
        foreach (var (key, keyed) in ApiRoutes.WithoutAndWithKey)
        {
            if (acceptsWork)
            {
                routes.MapPost($"/v1/queues/{{rule}}{key}", endpoint.EnqueueAsync).AsApi($"enqueue{keyed}").Asks(checksRules: false)
                    .Takes<byte[]>("application/octet-stream", "application/json").Gives<Bodies.WorkAnswer>(202, 429)
                    .WithHeader("Retry-After", "Whole seconds, rounded up, at least 1.", 429);
            }

            routes.MapMethods($"/v1/queues/{{rule}}{key}", ApiRoutes.Reading, endpoint.ShowAsync).AsApi($"showQueue{keyed}")
                .Needs(TokenPolicies.Read);
            routes.MapDelete($"/v1/queues/{{rule}}{key}", endpoint.CancelAsync).AsApi($"cancelWork{keyed}").Needs(TokenPolicies.Refund);
        }
    }

    /// <summary>Adds work to a queue</summary>
    /// <remarks>
    /// The body can have any content of at most 64 KiB. It is delivered at least once, at its time and after all earlier work. If work with
    /// the same id is added again, the answer is the same as the first time. Answers 429 if the queue is full or the work would wait
    /// longer than max-age, and 409 if the id belongs to a dead letter.
    /// </remarks>
    /// <param name="context">The request, whose body is the work.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="id">The work's id: 1 to 200 visible ASCII characters. Required unless the header Idempotency-Key has it.</param>
    [OwnIdempotency]
    public async Task<JsonHttpResult<Bodies.WorkAnswer>> EnqueueAsync(HttpContext context, string rule, string? key, string? id)
    {
        var name = WorkCall.CheckId(context.ReadId(id));
        context.NoteId(name);
        var contentType = context.Request.ContentType;
        if (WorkLimits.FaultOfContentType(contentType) is { } fault)
        {
            throw new ApiProblemException(new ApiProblem(400, "invalid-field", fault) { Field = "Content-Type" });
        }

        var payload = await RequestBody.ReadBytesAsync(context, WorkLimits.MaxPayloadBytes).ConfigureAwait(false);
        var answer = await WorkCall
            .CatchAsync(() => queues.EnqueueAsync(rule, key ?? "", new(name, payload, contentType), context.RequestAborted))
            .ConfigureAwait(false);
        if (answer.Error is { } error)
        {
            throw new FailureException(error);
        }

        if (answer.Status == WorkAnswerStatus.DeadLetter)
        {
            throw new ApiProblemException(new ApiProblem(409, "dead-letter", answer.Reason!) { Field = "id", Value = ApiProblem.Shorten(name) });
        }

        var body = new Bodies.WorkAnswer(answer.IsAccepted, rule, rules.Current.ConcealKey(rule, key ?? ""), name);
        if (answer.IsAccepted)
        {
            context.MarkRepeated(answer.Status == WorkAnswerStatus.Duplicate);
            var (_, enqueuedAt, dueAt) = answer.Receipt;
            return TypedResults.Json(
                body with { EnqueuedAt = Ticks.ToUnixSeconds(enqueuedAt), DueAt = Ticks.ToUnixSeconds(dueAt) }, statusCode: StatusCodes.Status202Accepted);
        }

        context.Response.Headers.RetryAfter = RateLimitFields.Seconds(answer.RetryAfterTicks).ToString(CultureInfo.InvariantCulture);
        return TypedResults.Json(
            body with { Reason = answer.Reason, RetryAfter = Seconds.Of(answer.RetryAfterTicks) }, statusCode: StatusCodes.Status429TooManyRequests);
    }

    /// <summary>Shows a queue of work</summary>
    /// <param name="context">The request.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    public async Task<Ok<Bodies.WorkQueue>> ShowAsync(HttpContext context, string rule, string? key)
    {
        var status = await WorkCall.CatchAsync(() => queues.InspectAsync(rule, key ?? "", context.RequestAborted)).ConfigureAwait(false);
        var head = status.HeadId is { } id
            ? new Bodies.WorkHead(id, Ticks.ToSeconds(status.HeadAgeTicks), status.HeadAttempts, status.IsDelivering, status.HeadError)
            : null;
        decimal? nextDelivery = status.NextDeliveryTicks is { } next ? Seconds.Of(next) : null;
        key = rules.Current.ConcealKey(rule, key ?? "");
        return TypedResults.Ok(new Bodies.WorkQueue(rule, key, status.Length, status.Bytes, head, nextDelivery, status.Failed)
        {
            Delivering = status.Delivering,
            Retrying = status.Retrying,
            Warning = status.Warning,
        });
    }

    /// <summary>Removes work from a queue</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The queue's key. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    /// <param name="id">The work's id: 1 to 200 visible ASCII characters.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.WorkCancelled>> CancelAsync(string rule, string? key, [Required] string? id, CancellationToken cancellationToken)
    {
        var name = WorkCall.CheckId(id);
        WorkCall.Check(
            await WorkCall.CatchAsync(() => queues.CancelAsync(rule, key ?? "", name, cancellationToken)).ConfigureAwait(false), name, "in the queue");
        return TypedResults.Ok(new Bodies.WorkCancelled(name));
    }
}
