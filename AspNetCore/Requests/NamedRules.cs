using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Primitives;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the rules that a request or a hub call must ask.</summary>
internal static class NamedRules
{
    private static readonly string?[] Matching = [null];

    /// <summary>The ids of the rules in the order in which they are asked. Null stands for all rules that match.</summary>
    public static string?[] Of(IThrottleMetadata? nearest) => nearest switch
    {
        null => Matching,
        ThrottleAttribute attribute => attribute.Asks,
        { Rule: { } rule } => [rule],
        _ => [],
    };

    /// <summary>Returns the rules of a request's endpoint.</summary>
    public static string?[] OfEndpoint(HttpContext context) => Of(context.GetEndpoint()?.Metadata.GetMetadata<IThrottleMetadata>());

    /// <summary>Returns the rules of a request. The requests that only carry the messages of a hub are left to the hub filter.</summary>
    public static string?[] Of(HttpContext context, RegisteredParts parts)
    {
        var nearest = context.GetEndpoint()?.Metadata.GetMetadata<IThrottleMetadata>();
        if (!IsHubTransport(context, parts) || StringValues.IsNullOrEmpty(context.Request.Query["id"]))
        {
            return Of(nearest);
        }

        // The negotiation has counted the connection. A rule that MapHub names may limit open connections, so it still sees those that stay open.
        var staysOpen = context.Request.Headers.Upgrade.Count > 0 || HttpMethods.IsConnect(context.Request.Method)
            || context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase);
        return staysOpen && nearest is ThrottleAttribute { Builder: not null } named ? [named.Rule, .. named.Others] : [];
    }

    /// <summary>Whether a request connects to a hub, or carries its messages, and the hub's calls are not limited as requests.</summary>
    public static bool IsHubTransport(HttpContext context, RegisteredParts parts) =>
        context.GetEndpoint()?.Metadata is { } metadata && metadata.GetMetadata<HubMetadata>() is { } hub && metadata.GetMetadata<NegotiateMetadata>() is null
        && (parts.HasHubFilter || IsOfFramework(hub.HubType));

    /// <summary>
    /// Whether a hub belongs to ASP.NET Core, as that of Blazor does. Its calls are not the user's: they acknowledge each render, for example.
    /// </summary>
    public static bool IsOfFramework(Type hub) => hub.Namespace?.StartsWith("Microsoft.AspNetCore.", StringComparison.Ordinal) == true;
}
