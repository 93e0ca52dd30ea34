using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Warns once of each mistake in the setup that only a request shows.</summary>
internal sealed class RequestCheck(
    IServiceProvider services,
    IOptions<ThrottleMiddlewareOptions> options,
    RulesInForce inForce,
    RegisteredParts parts,
    CoverageCheck coverage,
    SetupLog log)
{
    private readonly ThrottleMiddlewareOptions _options = options.Value;
    private volatile bool _knowsProxy;

    private Func<RuleSet, AttributeSource> Describe => field ??= SourceFor;

    /// <summary>Returns the setting of the middleware that provides an attribute.</summary>
    public static string FixOf(string attribute) => attribute switch
    {
        AttributeNames.User => "add authentication, or set options.User",
        LoggedHeaders.Agent => "write 'user-agent' for the header, or add the attribute in options.Attributes",
        _ => $"for a header call options.Headers.Add(\"{attribute}\"), for a segment write {{{attribute}}} in the rule's path, "
            + "or add it in options.Attributes",
    };

    /// <param name="context">The request.</param>
    /// <param name="attributes">Its attributes.</param>
    /// <param name="asked">The rules that it asks; see <see cref="NamedRules.Of(IThrottleMetadata)"/>.</param>
    public void Run(HttpContext context, in Attributes attributes, string?[] asked)
    {
        var rules = inForce.Current;
        if (!_knowsProxy && rules?.ReadAttributes.Contains(AttributeNames.Ip) != false)
        {
            CheckProxy(context, attributes);
        }

        if (rules is not null)
        {
            coverage.Run(rules);
            var joinsQueues = _options.MaxWait == TimeSpan.Zero && parts.HasMiddleware;
            log.Watch(rules, name: "", Describe, joinsQueues)?.Check(attributes, context.Request.Headers, asked);
        }
    }

    private void CheckProxy(HttpContext context, in Attributes attributes)
    {
        // UseForwardedHeaders leaves X-Original-For, and the entries that it does not trust.
        var headers = context.Request.Headers;
        var namesClient = headers.ContainsKey("X-Forwarded-For") || headers.ContainsKey("Forwarded");
        var isForwarded = namesClient && !headers.ContainsKey("X-Original-For");
        var caller = isForwarded ? context.Connection.RemoteIpAddress : null;
        if (!isForwarded || _options.Proxies.IsTrusted(caller))
        {
            return;
        }

        // If proxies are named, such a header from a public address is the client's own. The application may also find 'ip' itself.
        var address = _options.Proxies.ClientOf(caller, headers).ToString();
        var mayBeProxy = _options.Proxies == TrustedProxies.None || TrustedProxies.Private.IsTrusted(caller);
        if (mayBeProxy && attributes.Find(AttributeNames.Ip) == address)
        {
            _knowsProxy = true;
            log.Warn($"{address} forwards requests, but is not trusted, so all its clients share one 'ip'. "
                + $"If it is your proxy, add it to options.Proxies, as in TrustedProxies.Parse(\"{address}\")");
        }
    }

    private AttributeSource SourceFor(RuleSet rules)
    {
        HashSet<string> names = [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.Route];
        names.UnionWith(LoggedHeaders.NamesFor(rules));
        names.UnionWith(_options.Headers.Select(header => header.ToLowerInvariant()));
        names.UnionWith(parts.HasHubFilter ? ["hub", "hub-method", "connection"] : []);
        var hasUsers = _options.HasOwnUser || services.GetRequiredService<IOptions<AuthenticationOptions>>().Value.Schemes.Any();
        names.UnionWith(hasUsers ? [AttributeNames.User] : []);
        return new(names, FixOf)
        {
            MayAdd = name => _options.HasAttributeCode || name == AttributeNames.User,
            HasNamed = _options.NamesWithoutValue.ContainsKey,
            HasOtherCallers = HasOtherCallers,
        };
    }

    private bool HasOtherCallers() =>
        services.GetService<IThrottle>() is not { AnswersAtOnce: true }
        || AttributeUses.MayUse([typeof(IThrottle), typeof(ThrottleRequest)], services.GetService<IHostEnvironment>()?.ApplicationName);
}
