using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features.Authentication;
using Throttle.AspNetCore.Answers;
using Throttle.AspNetCore.Pipelines;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>How the middleware reads requests and writes answers.</summary>
public sealed class ThrottleMiddlewareOptions
{
    /// <summary>The largest <see cref="MaxWait"/>: no client waits longer for an answer.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

    /// <summary>The proxies whose <c>X-Forwarded-For</c> or <c>Forwarded</c> is trusted; none by default.</summary>
    public TrustedProxies Proxies { get; set; } = TrustedProxies.None;

    /// <summary>
    /// The fields that those proxies write. By default <c>Forwarded</c> is read if there is no <c>X-Forwarded-…</c>. Choose
    /// <see cref="ProxyFields.Forwarded"/> if the proxies write only that field, and pass on the <c>X-Forwarded-For</c> of clients.
    /// </summary>
    public ProxyFields ProxyFields { get; set; }

    /// <summary>
    /// Whether keys, exemptions and overrides rely on a path base from <c>X-Forwarded-Prefix</c>; false by default. Choose true only if
    /// your proxy replaces or removes that header in every request. Many proxies pass on the client's own.
    /// </summary>
    public bool TrustsForwardedPrefix { get; set; }

    /// <summary>Headers that become attributes under their names in lower case; none by default. Several values are joined by commas.</summary>
    public IList<string> Headers { get; } = [];

    /// <summary>
    /// Finds the authenticated user; null for no attribute. The default is the claim <c>NameIdentifier</c> or <c>sub</c>. The name counts only
    /// without them, because two accounts can have the same one.
    /// </summary>
    public Func<HttpContext, string?> User { get; set; } = UserOf;

    /// <summary>Adds attributes. They replace others of the same name, and one whose value is null is left out. Null for none.</summary>
    public Func<HttpContext, IEnumerable<(string Name, string Value)>>? Attributes { get; set; }

    /// <summary>
    /// Adds attributes that must be awaited, such as a field of the body or a plan from a database. They replace others of the same name,
    /// and one whose value is null is left out. Null for none.
    /// </summary>
    /// <remarks>
    /// It runs before the limit, for refused requests, too. To read the body, call <c>EnableBuffering</c>, and rewind it.
    /// </remarks>
    public Func<HttpContext, ValueTask<IEnumerable<(string Name, string? Value)>>>? AttributesAsync { get; set; }

    /// <summary>
    /// Whether rules see only the path and the method that a request has; false by default. They then miss a path with or without its base,
    /// HEAD for GET, <c>;parameters</c> and <c>007</c> for <c>7</c>, and all actions under one pattern have the same <c>route</c>.
    /// </summary>
    public bool ExactSpellings { get; set; }

    /// <summary>
    /// Whether <c>/LOGIN</c> is <c>/login</c> to rules and keys, as it is to routing; true by default. The attribute <c>path</c> is then in
    /// lower case, and patterns for it may be in any.
    /// </summary>
    public bool IgnoresPathCase { get; set; } = true;

    /// <summary>
    /// Whether <c>/login/</c> is <c>/login</c> to rules and keys, as it is to routing; true by default. The attribute <c>path</c> then
    /// has no slash at its end, except <c>/</c> itself, and the pattern <c>/api/**</c> also matches <c>/api</c>.
    /// </summary>
    public bool IgnoresLastSlash { get; set; } = true;

    /// <summary>Units that a request asks for, 0 to <see cref="Core.Limiters.Limits.MaxPermits"/>; each rule multiplies them by its cost. 1 by default.</summary>
    public Func<HttpContext, long> Cost { get; set; } = _ => 1;

    /// <summary>
    /// By rule id, the only response statuses that the rule counts, 100 to 599: <c>CountedStatuses["logins"] = [401]</c>. Other rules count
    /// every request.
    /// </summary>
    /// <remarks>
    /// A request takes its permits first, and gets them back when a response with another status starts. So parallel requests cannot exceed
    /// the limit. A request that its client aborts always counts. A 401 or 403 also counts if authorization or other middleware answers before the
    /// limit is reached. Beyond the limit, it is then replaced by the refusal.
    /// </remarks>
    public IDictionary<string, int[]> CountedStatuses { get; } = new Dictionary<string, int[]>(StringComparer.Ordinal);

    /// <summary>How long a request may wait for permits, zero to <see cref="LongestWait"/>; zero, the default, never waits. The wait ends when the client disconnects.</summary>
    public TimeSpan MaxWait { get; set; }

    /// <summary>Whether answers have the fields <c>RateLimit</c> and <c>RateLimit-Policy</c>, and refusals <c>Retry-After</c>; true by default.</summary>
    public bool WritesFields { get; set; } = true;

    /// <summary>Whether these answers also have the older fields <c>X-RateLimit-…</c>; none by default.</summary>
    public LegacyFields LegacyFields { get; set; }

    /// <summary>
    /// Writes the answer to a refusal, after the status was set. Null writes problem+json, or a gRPC status for a gRPC call. Your own method
    /// answers gRPC calls, too.
    /// </summary>
    public Func<HttpContext, Decision, Task>? OnRefused { get; set; }

    /// <summary>
    /// Whether a <see cref="ThrottleRefusedException"/> that leaves the handler of an endpoint is answered like any other refusal, instead of with 500;
    /// false by default.
    /// </summary>
    public bool AnswersThrownRefusals { get; set; }

    /// <summary>
    /// Whether the rule names of endpoints are checked at start; true by default. If a rule is missing in this process, the application does not
    /// start. If it is missing in a cluster, the health check is unhealthy. Choose false if the application adds its rules later.
    /// </summary>
    public bool ChecksRulesAtStart { get; set; } = true;

    /// <summary>The prefixes of the application's <c>UsePathBase</c>.</summary>
    internal PathBases PathBases { get; set; } = PathBases.None;

    /// <summary>The prefixes of the branches that give all paths behind them to one handler.</summary>
    internal PathString[] Branches { get; set; } = [];

    /// <summary>The prefixes of the branches whose requests do not pass the middleware.</summary>
    internal PathString[] EarlyBranches { get; set; } = [];

    /// <summary>Whether the application's code adds attributes.</summary>
    internal bool HasAttributeCode => Attributes is not null || AttributesAsync is not null;

    /// <summary>Returns the rules in force, if this process knows them.</summary>
    internal Func<RuleSet?>? FindRules { get; set; }

    /// <summary>The attributes that the application has returned without a value, so that other requests may have them.</summary>
    internal ConcurrentDictionary<string, bool> NamesWithoutValue { get; } = new(StringComparer.Ordinal);

    internal bool HasOwnUser => User != UserOf;

    internal IgnoredSpelling Ignored => IgnoredSpelling.Names
        | (IgnoresPathCase ? IgnoredSpelling.PathCase : IgnoredSpelling.None)
        | (IgnoresLastSlash ? IgnoredSpelling.LastSlash : IgnoredSpelling.None);

    private static string? UserOf(HttpContext context)
    {
        // The property would create an anonymous user.
        var user = context is DefaultHttpContext ? context.Features.Get<IHttpAuthenticationFeature>()?.User : context.User;
        return user?.Identity is { IsAuthenticated: true } identity
            ? ClaimOf(user, ClaimTypes.NameIdentifier) ?? ClaimOf(user, "sub") ?? identity.Name
            : null;
    }

    private static string? ClaimOf(ClaimsPrincipal user, string type) => user.FindFirstValue(type) is { Length: > 0 } value ? value : null;
}
