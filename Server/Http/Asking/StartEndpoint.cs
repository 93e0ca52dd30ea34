using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary><c>POST /v1/start</c> asks whether a granted call may run now; <c>POST /v1/started</c> reports when it ran.</summary>
internal sealed class StartEndpoint(IThrottle throttle, IRules rules)
{
    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<StartEndpoint>(routes.ServiceProvider);
        routes.MapPost("/v1/start", endpoint.StartAsync).AsApi("start").Asks(checksRules: true).Gives<Bodies.StartAnswer>(200, 503);
        routes.MapPost("/v1/started", endpoint.ReportStartedAsync).AsApi("reportStarted").Asks(checksRules: true);
    }

    /// <summary>Asks whether a granted call may run now</summary>
    /// <remarks>
    /// For rules with the algorithm spacing, which keep a minimum interval between calls. Send this request just before the call. Make the
    /// call within the time in the answer, counted from this request, or do not make it at all. Then report it with /v1/started. Answers
    /// 503 if the rule could not be asked and its on-error is deny.
    /// </remarks>
    public async Task<JsonHttpResult<Bodies.StartAnswer>> StartAsync(HttpContext context, Body<Bodies.StartRequest> body)
    {
        var call = body.Value;
        var granted = Checked(context, new(call.Attributes.Value) { Rule = call.Rule, Key = call.Key });
        var start = await Misuse.CatchAsync(
            (request, cancellationToken) => throttle.Spacing.StartAsync(request, call.At, cancellationToken),
            granted,
            "",
            context.RequestAborted).ConfigureAwait(false);
        var isUnavailable = start.Outcome == PermitOutcome.Unavailable;
        if (isUnavailable)
        {
            context.Response.Headers.RetryAfter = RateLimitFields.Seconds(start.Wait.Ticks).ToString(CultureInfo.InvariantCulture);
        }

        return TypedResults.Json(
            new Bodies.StartAnswer(
                start.Outcome.ToString().ToLowerInvariant(),
                start.Outcome == PermitOutcome.Started && start.Within < TimeSpan.MaxValue ? Seconds.Of(start.Within.Ticks) : null,
                Seconds.Of(start.Wait.Ticks) ?? 0,
                start.Error?.ToString()),
            statusCode: isUnavailable ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK);
    }

    /// <summary>Reports when a started call ran</summary>
    /// <remarks>Without this report, the next call must wait as if this one ran at the latest possible instant.</remarks>
    public async Task<Ok<Bodies.ReportStartedAnswer>> ReportStartedAsync(HttpContext context, Body<Bodies.ReportStartedRequest> body)
    {
        var call = body.Value;
        var started = Checked(context, new(call.Attributes.Value) { Rule = call.Rule, Key = call.Key });
        return TypedResults.Ok(new Bodies.ReportStartedAnswer(await Misuse.CatchAsync(
            (request, cancelled) => throttle.Spacing.ReportStartedAsync(request, call.At, call.Ago, cancelled),
            started,
            "",
            context.RequestAborted).ConfigureAwait(false)));
    }

    private ThrottleRequest Checked(HttpContext context, ThrottleRequest request)
    {
        KeyLength.Check(rules.Current, request.Attributes, "");
        KeyLength.Check(request.Key ?? "", "key");
        context.CheckRules(rules.Current, request);
        return request;
    }
}
