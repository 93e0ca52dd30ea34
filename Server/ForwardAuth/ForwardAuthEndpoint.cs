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
internal sealed class ForwardAuthEndpoint(IThrottle throttle, IRules rules, ThrottleApiOptions options, TrustedProxies proxies, UntrustedProxyLog untrusted)
{
    /// <summary>The endpoint's path.</summary>
    public const string Path = "/v1/forward-auth";

    public async Task HandleAsync(HttpContext context)
    {
        untrusted.Check(context);
        var query = ForwardAuthQuery.Read(context.Request.Query);
        var attributes = ForwardedAttributes.Of(context, query, proxies);
        var request = new ThrottleRequest(attributes) { Rule = query.Rule };
        context.CheckRules(rules.Current, request);
        var decision = await AskAsync(request, context.RequestAborted).ConfigureAwait(false);
        RateLimitFields.Set(context.Response.Headers, decision);
        RateLimitFields.SetLegacy(context.Response.Headers, decision, query.LegacyFields, options.Clock);
        if (decision.IsAllowed)
        {
            context.Response.ContentLength = 0;
            return;
        }

        // Only a refusal has the status that the query requests. A failure of the server keeps its own status, and so does a rule that forbids.
        var problem = ApiProblem.Refused(decision);
        problem.Status = problem.Status == StatusCodes.Status429TooManyRequests ? query.RefusedStatus : problem.Status;
        await ProblemJson.WriteAsync(context, problem).ConfigureAwait(false);
    }

    private async ValueTask<Decision> AskAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await throttle.ReserveAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            throw new ApiProblemException(ApiProblem.Misuse(e));
        }
    }
}
