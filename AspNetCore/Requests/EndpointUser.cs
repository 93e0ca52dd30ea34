using System.Runtime.CompilerServices;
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
    // The schemes of each endpoint's policy, joined as in the ticket that authorization makes.
    private static readonly ConditionalWeakTable<Endpoint, string> Schemes = [];

    /// <summary>
    /// Reads something of a request while it has that user. A scheme keeps its result, so authorization does not check the credentials again.
    /// </summary>
    public static ValueTask<T> WithUserAsync<T>(HttpContext context, Func<HttpContext, ValueTask<T>> read)
    {
        if (context.Features.Get<IAuthenticationFeature>() is null || context.GetEndpoint() is not { } endpoint)
        {
            return read(context);
        }

        if (context.User.Identity?.IsAuthenticated != true)
        {
            return AuthenticateAsync(context, endpoint.Metadata, read);
        }

        // There is no ticket if the application has set the user itself.
        var ticket = context.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Ticket;
        return ticket is null ? read(context) : WithOtherUserAsync(context, endpoint, ticket.AuthenticationScheme, read);
    }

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

    /// <summary>A request can have a user by the default scheme, such as a cookie, and another one for its endpoint.</summary>
    private static async ValueTask<T> WithOtherUserAsync<T>(
        HttpContext context, Endpoint endpoint, string scheme, Func<HttpContext, ValueTask<T>> read)
    {
        if (!Schemes.TryGetValue(endpoint, out var wanted))
        {
            var policy = await PolicyOfAsync(context, endpoint.Metadata).ConfigureAwait(false);
            wanted = string.Join(';', policy?.AuthenticationSchemes ?? []);
            Schemes.TryAdd(endpoint, wanted);
        }

        var isSameUser = wanted.Length == 0 || wanted == scheme;
        var reading = isSameUser ? read(context) : AuthenticateAsync(context, endpoint.Metadata, read);
        return await reading.ConfigureAwait(false);
    }

    private static async ValueTask<T> AuthenticateAsync<T>(
        HttpContext context, EndpointMetadataCollection metadata, Func<HttpContext, ValueTask<T>> read)
    {
        var earlier = context.User;
        var result = context.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult;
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
            context.User = earlier;
            if (result is not null)
            {
                // Setting the user has cleared the result.
                context.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult = result;
            }
        }
    }
}
