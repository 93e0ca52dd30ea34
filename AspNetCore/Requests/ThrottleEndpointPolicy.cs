using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.Options;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Makes an endpoint that names a rule ask it, unless the middleware has done so. Otherwise the limit would have no effect when the middleware
/// runs before routing, or is missing. Thrown refusals are caught here, too, because no error page of the application is nearer to the handler.
/// </summary>
internal sealed class ThrottleEndpointPolicy(ThrottleGate gate, IOptions<ThrottleMiddlewareOptions> options) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<Endpoint, Endpoint> _asking = [];

    /// <summary>After the policies that choose between endpoints.</summary>
    public override int Order => int.MaxValue - 1;

    /// <summary>Also where endpoints are still to be replaced by others, which may name a rule.</summary>
    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        ContainsDynamicEndpoints(endpoints) || endpoints.Any(IsWrapped);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var i = 0; i < candidates.Count; i++)
        {
            if (candidates.IsValidCandidate(i) && IsWrapped(candidates[i].Endpoint))
            {
                candidates.ReplaceEndpoint(i, _asking.GetValue(candidates[i].Endpoint, Asking), candidates[i].Values);
            }
        }

        return Task.CompletedTask;
    }

    private static bool NamesRule(Endpoint endpoint) => endpoint.Metadata.GetMetadata<IThrottleMetadata>()?.Rule is not null;

    /// <summary>An endpoint that is still to be replaced by another is left to that.</summary>
    private bool IsWrapped(Endpoint endpoint) => endpoint.RequestDelegate is not null && endpoint.Metadata.GetMetadata<IDynamicEndpointMetadata>() is null
        && (NamesRule(endpoint) || options.Value.AnswersThrownRefusals);

    private Endpoint Asking(Endpoint endpoint)
    {
        var own = endpoint.RequestDelegate!;
        var handle = options.Value.AnswersThrownRefusals ? context => gate.Answers.CatchAsync(context, own) : own;
        var ask = NamesRule(endpoint) ? context => gate.PassAsync(context, handle) : handle;

        // The target of a dynamic route has no route of its own.
        return endpoint is RouteEndpoint route
            ? new RouteEndpoint(ask, route.RoutePattern, route.Order, route.Metadata, route.DisplayName)
            : new Endpoint(ask, endpoint.Metadata, endpoint.DisplayName);
    }
}
