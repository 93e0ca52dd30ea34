using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.AspNetCore.Requests;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>Decides about requests that a proxy has received: Traefik, Caddy or nginx.</summary>
internal sealed class ForwardAuthFront : IFront
{
    private static readonly QueryParameter[] Parameters =
    [
        new("rule", "The only rule to ask, whatever its conditions. Without it, all matching rules decide."),
        new("encoded-slash", "The application's reading of %2F in a path: keep (part of a segment), or split (a slash). "
            + "By default, the limits of both readings apply. With refuse, every ambiguous path gets 400."),
        new("path-case", "Whether the application treats /LOGIN like /login: ignore, or keep (no). "
            + "By default, the limits of both readings apply."),
        new("last-slash", "Whether the application treats /login/ like /login: ignore, or keep (no). "
            + "By default, the limits of both readings apply."),
        new("spellings", "With all, the default, a rule also counts another case, a last slash, ;parameters, and HEAD for GET. "
            + "With exact, it does not."),
        new("proxy-fields", "The headers in which the proxy describes the client: x-forwarded, forwarded, or any, the default, which uses Forwarded if there is no X-Forwarded-For, -Host and -Proto."),
        new("legacy-fields", "Adds X-RateLimit-Limit, -Remaining and -Reset to the answer. The value is the form of -Reset: seconds, or unix-time."),
        new("refuse", "The status of a refusal: 429, the default, 403, or 401 for nginx. "
            + "With 401, the headers Throttle-Status and Throttle-Problem have the status and the body for the client."),
        new("cors", "An origin whose pages may read refusals, or * for all pages, without credentials. "
            + "A few of their preflights pass an exhausted limit. This parameter can be repeated."),
        new("header", "A header that becomes an attribute. The attribute has the header's name in lower case, or another name as in X-User:user. This parameter can be repeated."),
        new("attribute", "An additional attribute, as name:value. This parameter can be repeated."),
    ];
    private readonly ForwardAuthOptions _options = new();

    public IReadOnlyList<OptionSection> Options => [new("ForwardAuth", _options)];

    public void AddServices(IServiceCollection services)
    {
        services.AddSingleton<IStartupFilter, ForwardedContentType>().AddSingleton<UntrustedProxyLog>();
        services.TryAddSingleton<SetupLog>();
        services.TryAddSingleton(_options.Proxies);
    }

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        RequestDelegate handle = ActivatorUtilities.CreateInstance<ForwardAuthEndpoint>(routes.ServiceProvider).HandleAsync;
        routes.Map(ForwardAuthEndpoint.Path, handle).Asks(checksRules: true).WithTags("Permits").WithMetadata([.. Parameters])
            .AsReading("forwardAuth", "Decides about a request that a proxy has received", """
                For Traefik, Caddy and nginx (auth_request), with any method. The attributes ip, method, path, host and proto come from X-Forwarded-For,
                -Method, -Uri, -Host and -Proto, or from Forwarded (for, host and proto), or from X-Original-Method, -URI and -URL. Only headers of trusted
                proxies are used; any other caller is treated as the client itself. The answer 200 has no body.
                """)
            .WithMetadata(new ProducesResponseTypeMetadata(200)).Fails(400, 403, 429, 503).WithLimitHeaders(200, 403, 429);

        // Some proxies use the method of the original request.
        routes.Map(ForwardAuthEndpoint.Path, handle).Asks(checksRules: true).ExcludeFromDescription();
    }
}
