using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>
/// <c>/v1/forward-auth</c>: Traefik, Caddy and nginx ask this endpoint whether they may forward a request. The status is the answer, and
/// the proxy can copy its headers. No proxy reports the end of the request, so a concurrency rule holds its permit until the lease expires.
/// </summary>
internal sealed class ForwardAuthEndpoint(
    IThrottle throttle,
    IRules rules,
    ThrottleApiOptions options,
    TrustedProxies proxies,
    UntrustedProxyLog untrusted,
    SetupLog setup)
{
    /// <summary>The endpoint's path.</summary>
    public const string Path = "/v1/forward-auth";

    private readonly RefusedPreflights _preflights = new(throttle, options.Clock);

    public async Task HandleAsync(HttpContext context)
    {
        untrusted.Check(context);
        var query = ForwardAuthQuery.Read(context.Request.Query);
        var attributes = ForwardedAttributes.Of(context, query, proxies, rules.Current);
        var readings = Array.ConvertAll(attributes, reading => new ThrottleRequest(reading) { Rule = query.Rule });
        foreach (var request in readings)
        {
            context.CheckRules(rules.Current, request);
        }

        setup.Check(rules.Current, readings[0], context.Request.Headers, context.Request.QueryString.Value ?? "", query.SourceFor);
        var decision = await AskAsync(readings, context.RequestAborted).ConfigureAwait(false);
        var isRefusedPreflight = !decision.IsAllowed
            && query.Cors?.IsPreflight(context.Request.Headers, attributes[0].Find(AttributeNames.Method)) == true;
        if (isRefusedPreflight && await _preflights.TryPassAsync(readings, decision, context.RequestAborted).ConfigureAwait(false))
        {
            context.Response.ContentLength = 0;
            return;
        }

        RateLimitFields.Set(context.Response.Headers, decision);
        RateLimitFields.SetLegacy(context.Response.Headers, decision, query.LegacyFields, options.Clock);
        if (decision.IsAllowed)
        {
            context.Response.ContentLength = 0;
            return;
        }

        query.Cors?.Expose(context);
        await RefuseAsync(context, ApiProblem.Refused(decision), query.RefusedStatus).ConfigureAwait(false);
    }

    /// <summary>Answers with the status that the query requests. A failure of the server keeps its own status.</summary>
    private static Task RefuseAsync(HttpContext context, ApiProblem problem, int refusedStatus)
    {
        var status = problem.Status!.Value;
        if (refusedStatus == StatusCodes.Status401Unauthorized && status != StatusCodes.Status503ServiceUnavailable)
        {
            // nginx reads only the headers of this answer. The serializer escapes all but printable ASCII.
            context.Response.Headers["Throttle-Status"] = status.ToString(CultureInfo.InvariantCulture);
            context.Response.Headers["Throttle-Problem"] = Encoding.ASCII.GetString(ProblemJson.ToBytes(problem));
            problem.Status = refusedStatus;
        }
        else if (status == StatusCodes.Status429TooManyRequests)
        {
            problem.Status = refusedStatus;
        }

        return ProblemJson.WriteAsync(context, problem);
    }

    private async ValueTask<Decision> AskAsync(ThrottleRequest[] readings, CancellationToken cancellationToken)
    {
        try
        {
            var decision = await throttle.ReserveAsync(ThrottleRequest.AllOf(readings), cancellationToken).ConfigureAwait(false);
            return readings.Length == 1 ? decision : StrictestAnswers.Of(decision);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            throw new ApiProblemException(ApiProblem.Misuse(e));
        }
    }
}
