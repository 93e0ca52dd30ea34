using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Server.Applications;

/// <summary>Enforces the policy of an endpoint if ASP.NET Core has skipped it because of an <see cref="IAllowAnonymous"/>.</summary>
/// <remarks>The <c>Finally</c> conventions of enclosing groups run after the guard, so only a request sees the final metadata.</remarks>
/// <param name="next">The endpoint's handler.</param>
/// <param name="waivedRestrictions">The number of restrictions that an <c>AllowAnonymous</c> has replaced with the guard's consent.</param>
internal sealed class CancelledPolicy(RequestDelegate next, int waivedRestrictions)
{
    /// <summary>
    /// The authorization middleware reads all three kinds. <c>RequireAuthorization</c> with a policy or a builder adds no
    /// <see cref="IAuthorizeData"/> if an enclosing group has some.
    /// </summary>
    public static bool IsRestriction(object metadata) =>
        metadata is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData;

    public Task PassAsync(HttpContext context)
    {
        if (context.GetEndpoint() is not { } endpoint || !IsCancelled(endpoint.Metadata))
        {
            return next(context);
        }

        context.SetEndpoint(WithoutAnonymous(endpoint));
        var policies = context.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>();
        var authorization = new AuthorizationMiddleware(next, policies);
        return authorization.Invoke(context);
    }

    private static Endpoint WithoutAnonymous(Endpoint endpoint)
    {
        var metadata = new EndpointMetadataCollection(endpoint.Metadata.Where(item => item is not IAllowAnonymous));
        if (endpoint is RouteEndpoint route)
        {
            return new RouteEndpoint(route.RequestDelegate!, route.RoutePattern, route.Order, metadata, route.DisplayName);
        }

        return new(endpoint.RequestDelegate, metadata, endpoint.DisplayName);
    }

    private bool IsCancelled(EndpointMetadataCollection metadata) =>
        metadata.GetMetadata<IAllowAnonymous>() is not null && metadata.Count(IsRestriction) > waivedRestrictions;
}
