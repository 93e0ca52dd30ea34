using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features.Authentication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Warns once of each mistake in the setup that only a request shows.</summary>
internal sealed class RequestCheck(
    IServiceProvider services,
    IOptions<ThrottleMiddlewareOptions> options,
    RulesInForce inForce,
    RegisteredParts parts,
    CoverageCheck coverage,
    ForwardedPrefixCheck prefixes,
    SetupLog log)
{
    // Tokens of services may lack a user beside those of people.
    private const int NamelessAsProof = 100;

    private readonly ThrottleMiddlewareOptions _options = options.Value;
    private readonly OwnTypeCheck _ownTypes = new(options.Value, log);
    private volatile bool _knowsProxy;
    private volatile bool _knowsUsers;
    private volatile bool _knowsSpellings;
    private int _nameless;

    private Func<RuleSet, AttributeSource> Describe => field ??= SourceFor;

    /// <summary>Returns the setting of the middleware that provides an attribute.</summary>
    public static string FixOf(string attribute) => attribute switch
    {
        AttributeNames.User => "add authentication, or set options.User",
        LoggedHeaders.Agent => "write 'user-agent' for the header, or add the attribute in options.Attributes",
        _ => $"for a header call options.Headers.Add(\"{attribute}\"), for a segment write {{{attribute}}} in the rule's path, "
            + "or add it in options.Attributes",
    };

    /// <summary>Returns the attributes that an application's settings add: its headers, and the user if it has authentication.</summary>
    public static IEnumerable<string> NamesFromSettings(IServiceProvider services, ThrottleMiddlewareOptions options)
    {
        var headers = options.Headers.Select(header => header.ToLowerInvariant());
        var hasUsers = options.HasOwnUser || services.GetRequiredService<IOptions<AuthenticationOptions>>().Value.Schemes.Any();
        return hasUsers ? headers.Append(AttributeNames.User) : headers;
    }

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

        if (!_knowsUsers && rules?.ReadAttributes.Contains(AttributeNames.User) != false)
        {
            CheckUser(context, attributes, rules is null ? log.Inform : log.Warn);
        }

        if (_options.TrustsForwardedPrefix && !context.Request.PathBase.HasValue)
        {
            CheckPrefix(context.Request.Headers);
        }

        if (attributes.HasClaimedBase())
        {
            prefixes.Run(context, attributes, rules);
        }

        _ownTypes.Run(context, attributes, rules, asked);
        if (rules is null && !_knowsSpellings && !_options.ExactSpellings)
        {
            CheckSpelling(context);
        }

        if (rules is not null)
        {
            coverage.Run(rules);
            coverage.RunForRoutes(rules, context, attributes);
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

    private void CheckPrefix(IHeaderDictionary headers)
    {
        if (headers["X-Forwarded-Prefix"] is [['/', _, ..], ..])
        {
            log.Warn("options.TrustsForwardedPrefix is set, but X-Forwarded-Prefix has not become the base of a request. "
                + "Call UseForwardedHeaders before UseThrottle, with XForwardedPrefix and your proxy among the known ones");
        }
    }

    /// <summary>Only rules in the process can be searched for <see cref="MisspelledValues"/>.</summary>
    private void CheckSpelling(HttpContext context)
    {
        if (EndpointForm.Of(context.GetEndpoint()) is { } form && form.HasRespelledValue(context.Request))
        {
            _knowsSpellings = true;
            log.Inform($"Clients spell a value of '{form.Route}' unlike keys, as in 9.90 for 9.9, or a GUID without dashes. "
                + "In the server's patterns and plans, write such a value as its listed key has it");
        }
    }

    private void CheckUser(HttpContext context, in Attributes attributes, Action<string> tell)
    {
        if (_options.HasOwnUser || attributes.Find(AttributeNames.User) is not null)
        {
            _knowsUsers = true;
            return;
        }

        var isAuthenticated = context.Features.Get<IHttpAuthenticationFeature>()?.User?.Identity?.IsAuthenticated == true;
        if (isAuthenticated && Interlocked.Increment(ref _nameless) == NamelessAsProof)
        {
            _knowsUsers = true;
            tell("Rules by user miss the authenticated requests, because they have no 'user': their identities lack the claims "
                + "NameIdentifier and 'sub', and a name. Set options.User to read the claim that identifies a caller");
        }
    }

    private AttributeSource SourceFor(RuleSet rules)
    {
        HashSet<string> names = [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.Route];
        names.UnionWith(LoggedHeaders.NamesFor(rules));
        names.UnionWith(NamesFromSettings(services, _options));
        names.UnionWith(parts.HasHubFilter ? ["hub", "hub-method", "connection"] : []);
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
