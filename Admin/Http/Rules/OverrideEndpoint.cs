using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary><c>/v1/overrides</c>: lists, shows, sets and removes the limits of single keys.</summary>
internal sealed class OverrideEndpoint(IThrottle throttle, IRules rules, ThrottleApiOptions options)
{
    private const int DefaultPage = 100;
    private const int MaxPage = 1_000;

    private long Now => options.Clock.GetUtcNow().UtcTicks;

    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<OverrideEndpoint>(routes.ServiceProvider);
        var reads = routes.MapGroup("").Needs(TokenPolicies.Read).Fails(400);
        var edits = routes.MapGroup("").Needs(TokenPolicies.Edit).Fails(400, 503);
        reads.MapMethods("/v1/overrides", ApiRoutes.Reading, endpoint.List).AsApi("listOverrides");
        foreach (var (key, keyed) in ApiRoutes.WithoutAndWithKey)
        {
            var path = $"/v1/overrides/{{rule}}{key}";
            reads.MapMethods(path, ApiRoutes.Reading, endpoint.Show).AsApi($"showOverride{keyed}").Fails(404);
            edits.MapPut(path, endpoint.SetAsync).AsApi($"setOverride{keyed}").Takes<Bodies.Override>(RuleBody.Json, RuleBody.Yaml).Fails(404);
            edits.MapDelete(path, endpoint.RemoveAsync).AsApi($"removeOverride{keyed}");
        }
    }

    /// <summary>Lists the limits of single keys</summary>
    /// <param name="rule">Only those of this rule.</param>
    /// <param name="limit">The most overrides on a page, 1 to 1000; 100 by default.</param>
    /// <param name="after">The field next of the previous page.</param>
    public Ok<Bodies.OverridePage> List(string? rule, string? limit, string? after)
    {
        // The id of a rule has no slash.
        var last = after?.Split('/', 2) switch
        {
            null => ((string, string)?)null,
            [var id, var key] => (id, key),
            _ => throw new ApiProblemException(ApiProblem.InvalidField("after", $"'{after}'", "the field next of the previous page")),
        };
        var most = (int)(QueryNames.Number("limit", limit, 1, MaxPage) ?? DefaultPage);
        var page = rules.Overrides.List(rule is null ? null : StoredIdOf(rule), last, most, Now);
        return TypedResults.Ok(new Bodies.OverridePage(
            page.Select(BodyOf), page.Count == most ? $"{page[^1].Rule}/{page[^1].Key}" : null));
    }

    /// <summary>Shows the active override of a key</summary>
    /// <remarks>If the key has none of its own, this is the one of the longest pattern that fits.</remarks>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The key, or a pattern. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    public Ok<Bodies.Override> Show(string rule, string? key)
    {
        var set = rules.Current;
        var found = rules.Overrides.Get(StoredIdOf(rule), key ?? "", Now)
            ?? rules.Overrides.Get(StoredIdOf(rule), KeyPattern.Normalize(set, rule, key ?? ""), Now)
            ?? (set.IndexOf(rule) is >= 0 and var index ? rules.Overrides.Find(set.Rules[index], set.Rules[index].NormalizeKey(key ?? ""), Now)?.Override : null);
        var shown = ApiProblem.Shorten(set.ConcealPattern(rule, key ?? ""));
        return found is not null ? TypedResults.Ok(BodyOf(found)) : throw new ApiProblemException(new ApiProblem(
            404, "no-such-override", $"Rule '{ApiProblem.Shorten(rule)}' has no override for '{shown}'; GET /v1/overrides lists them.")
        {
            Field = "key",
        });
    }

    /// <summary>Sets the limit of a key or of a pattern of keys</summary>
    /// <remarks>
    /// The limit has the same form as in a rule: other numbers for the algorithm of the rule or of a plan, which need not be named,
    /// or the algorithm unlimited or block. In place of a limit, the body can name a plan of the rule. A star at the end
    /// of the key stands for any end, and a star at the start for any start. The override is in force on this node at once, and on all others
    /// within a second.
    /// </remarks>
    /// <param name="context">The request, whose body contains the override.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The key, or a pattern. Slashes can be sent as / or as %2F. Send a key that cannot be part of a path, such as '..', in the query.</param>
    public async Task<Ok<Bodies.Override>> SetAsync(HttpContext context, string rule, string? key)
    {
        var set = rules.Current;
        var index = set.IndexOf(rule);
        var found = index >= 0 ? set.Rules[index] : throw BucketPath.NoSuchRule(rule);
        key = found.ConcealPattern(key ?? "");
        var value = await RuleBody.ReadOverrideAsync(context, found, key, context.NoteOf().Author).ConfigureAwait(false);
        try
        {
            value = value.CheckedFor(set);
            if (!value.IsInForce(Now))
            {
                throw new ApiProblemException(ApiProblem.InvalidField(
                    "until", $"{value.Until:u}", $"an instant after {options.Clock.GetUtcNow():u}, the server's current time"));
            }

            var before = await rules.SetOverrideAsync(value, context.RequestAborted).ConfigureAwait(false);
            value = value.Over(before, Now);
        }
        catch (UnknownRuleException)
        {
            throw BucketPath.NoSuchRule(rule);
        }

        var body = Bodies.Override.Under(set, value);
        var warning = body.Warning;
        warning ??= await PathGuids.FindWarningAsync(throttle, set, index, value.Key, context.RequestAborted).ConfigureAwait(false);
        return TypedResults.Ok(body with { Warning = warning });
    }

    /// <summary>Removes the override of a key or of a pattern</summary>
    /// <remarks>A stored plan beneath another override applies again. A further call removes that plan.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The key or the pattern, in any spelling.</param>
    /// <param name="reason">The reason, for the audit log.</param>
    public async Task<Ok<Bodies.OverrideRemoved>> RemoveAsync(HttpContext context, string rule, string? key, string? reason) => TypedResults.Ok(
        new Bodies.OverrideRemoved(StoredIdOf(rule).Length > 0
            && await rules.RemoveOverrideAsync(rule, key ?? "", context.NoteOf(reason, nameof(reason)), context.RequestAborted).ConfigureAwait(false) is not null));

    /// <summary>
    /// Returns the id under which the overrides of a rule are kept. It is empty for the former id of a renamed rule, because tokens are checked
    /// against the id in the request.
    /// </summary>
    private string StoredIdOf(string rule) => rules.Current is var set && set.RuleIdOf(rule) == rule ? set.BucketsIdOf(rule) : "";

    private Bodies.Override BodyOf(KeyOverride stored) =>
        Bodies.Override.Under(rules.Current, stored with { Rule = rules.Current.RuleIdOf(stored.Rule) });
}
