using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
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
        var isRefusedPreflight = !decision.IsAllowed
            && query.Cors?.IsPreflight(context.Request.Headers, attributes.Find(AttributeNames.Method)) == true;
        if (isRefusedPreflight && await PassesAsPreflightAsync(request, decision, context.RequestAborted).ConfigureAwait(false))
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

    /// <summary>
    /// Whether a refused preflight goes on to the application, because a browser hides its refusal from the page. Any client can
    /// imitate a preflight, so blocks, failures and rules for the method OPTIONS still stop it.
    /// </summary>
    private async Task<bool> PassesAsPreflightAsync(ThrottleRequest request, Decision refusal, CancellationToken cancellationToken)
    {
        if (refusal.Rule is null || refusal.Rules.Any(StopsPreflight))
        {
            return false;
        }

        // The refusal took no permits from these rules.
        foreach (var answer in refusal.Rules.Where(answer => IsForPreflights(answer.Rule)))
        {
            var decision = await AskAsync(request with { Rule = answer.Rule.Id }, cancellationToken).ConfigureAwait(false);
            if (!decision.IsAllowed)
            {
                return false;
            }
        }

        return true;
    }

    private static bool StopsPreflight(RuleDecision answer) =>
        answer is { IsAllowed: false, Rule.Mode: RuleMode.Enforce }
        && (answer.Rule.Limit is BlockSpec || answer.Error is not null || IsForPreflights(answer.Rule));

    private static bool IsForPreflights(Rule rule) => rule.Match.Any(condition =>
        condition is { Attribute: AttributeNames.Method, Kind: ConditionKind.Matches } && condition.Patterns.All(HttpMethods.IsOptions));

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
