using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Server.Access;

namespace Throttle.Server.Http;

/// <summary>Registers the <see cref="TokenPolicies"/>, each with its authentication scheme.</summary>
internal static class TokenSchemes
{
    /// <summary>Adds the policies for the scopes.</summary>
    public static void AddTokenPolicies(this IServiceCollection services)
    {
        foreach (var (policy, scope) in new[]
        {
            (TokenPolicies.Ask, AccessScopes.Ask),
            (TokenPolicies.Refund, AccessScopes.Refund),
            (TokenPolicies.Read, AccessScopes.Read),
            (TokenPolicies.Edit, AccessScopes.Edit),
            (TokenPolicies.Admin, AccessScopes.Admin),
        })
        {
            services.AddTokenPolicy(policy, token =>
            {
                token.Scope = scope;
                token.AllowsPassword = scope == AccessScopes.Read;
            });
            services.AddOptions<TokenOptions>(policy).Configure<Callers>((token, callers) =>
            {
                token.HaveTokens = () => callers.HaveTokens;
                token.Check = callers.Check;
            });
        }
    }

    /// <summary>Adds a policy that requires a token.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The name of the policy, and of its authentication scheme.</param>
    /// <param name="configure">Sets the tokens and their accepted forms.</param>
    public static void AddTokenPolicy(this IServiceCollection services, string name, Action<TokenOptions> configure)
    {
        // AddAuthentication would also add data protection, which stores keys on the disk that this server does not need.
        services.AddAuthenticationCore();
        services.AddWebEncoders();
        services.TryAddSingleton(TimeProvider.System);
        new AuthenticationBuilder(services).AddScheme<TokenOptions, TokenHandler>(name, configure);
        services.AddAuthorizationBuilder().AddPolicy(name, policy => policy
            .AddAuthenticationSchemes(name)
            .RequireAuthenticatedUser()
            .RequireAssertion(caller => caller.Resource is HttpContext context && TokenPolicies.MayUseRule(caller.User, context)));
    }
}
