using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Finds the user of an endpoint whose policy names other schemes than the default one. Only authorization runs these, and it may come after the limit.
/// </summary>
internal static class EndpointUser
{
    /// <summary>
    /// Reads something of a request while it has that user. A scheme keeps its result, so authorization does not check the credentials again.
    /// </summary>
    public static ValueTask<T> WithUserAsync<T>(HttpContext context, Func<HttpContext, ValueTask<T>> read) =>
        context.Features.Get<IAuthenticationFeature>() is not null && context.User.Identity?.IsAuthenticated != true && context.GetEndpoint() is { } endpoint
            ? AuthenticateAsync(context, endpoint.Metadata, read)
            : read(context);

    /// <summary>Whether the credentials of a request were checked, and are missing or wrong for an endpoint that needs a user.</summary>
    public static async ValueTask<bool> LacksUserAsync(HttpContext context) =>
        context.Features.Get<IAuthenticationFeature>() is not null
        && context.GetEndpoint()?.Metadata is { } metadata && metadata.GetMetadata<IAllowAnonymous>() is null
        && await PolicyOfAsync(context, metadata).ConfigureAwait(false) is not null
        && await WithUserAsync(context, static http => ValueTask.FromResult(http.User.Identity?.IsAuthenticated != true))
            .ConfigureAwait(false);

    private static async ValueTask<AuthorizationPolicy?> PolicyOfAsync(HttpContext context, EndpointMetadataCollection metadata) =>
        context.RequestServices.GetService<IAuthorizationPolicyProvider>() is { } policies
            ? await AuthorizationPolicy.CombineAsync(
                policies, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>()).ConfigureAwait(false)
            : null;

    private static async ValueTask<T> AuthenticateAsync<T>(
        HttpContext context, EndpointMetadataCollection metadata, Func<HttpContext, ValueTask<T>> read)
    {
        var anonymous = context.User;
        try
        {
            if (await PolicyOfAsync(context, metadata).ConfigureAwait(false) is { AuthenticationSchemes.Count: > 0 } policy
                && context.RequestServices.GetService<IPolicyEvaluator>() is { } evaluator)
            {
                await evaluator.AuthenticateAsync(policy, context).ConfigureAwait(false);
            }

            return await read(context).ConfigureAwait(false);
        }
        finally
        {
            context.User = anonymous;
        }
    }
}
