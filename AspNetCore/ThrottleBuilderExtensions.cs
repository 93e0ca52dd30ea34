using Microsoft.AspNetCore.Routing;
using Throttle.AspNetCore.Requests;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Limits an application's requests, without a <c>using</c> directive.</summary>
/// <remarks>Either a method or its twin in <see cref="ThrottleApplication"/> is generic, so that a call is not ambiguous if a program imports both.</remarks>
public static class ThrottleBuilderExtensions
{
    /// <inheritdoc cref="ThrottleApplication.UseThrottle"/>
    public static IApplicationBuilder UseThrottle<TBuilder>(this TBuilder app)
        where TBuilder : IApplicationBuilder => ThrottleApplication.UseThrottle(app);

    /// <inheritdoc cref="ThrottleApplication.RequireThrottle"/>
    public static RouteHandlerBuilder RequireThrottle(this RouteHandlerBuilder endpoints, string rule) => ThrottleApplication.RequireThrottle(endpoints, rule);

    /// <inheritdoc cref="ThrottleApplication.RequireThrottle"/>
    public static RouteGroupBuilder RequireThrottle(this RouteGroupBuilder endpoints, string rule) => ThrottleApplication.RequireThrottle(endpoints, rule);

    /// <inheritdoc cref="ThrottleApplication.RequireThrottle"/>
    public static IEndpointConventionBuilder RequireThrottle(this IEndpointConventionBuilder endpoints, string rule) => ThrottleApplication.RequireThrottle(endpoints, rule);

    /// <summary>
    /// Makes endpoints ask several rules in order, as <see cref="ThrottleAttribute"/> does. If one refuses, the others get their permits back.
    /// </summary>
    /// <param name="endpoints">The endpoints.</param>
    /// <param name="rules">The ids of one or more rules.</param>
    /// <param name="keepMatching">See <see cref="ThrottleAttribute.KeepMatching"/>.</param>
    /// <exception cref="ArgumentException">There is no rule, or an id is empty.</exception>
    public static TBuilder RequireThrottle<TBuilder>(this TBuilder endpoints, IReadOnlyList<string> rules, bool keepMatching = false)
        where TBuilder : IEndpointConventionBuilder => rules is [var first, ..]
        ? ThrottleApplication.Require(endpoints, new(first, [.. rules.Skip(1)]) { KeepMatching = keepMatching, Builder = endpoints })
        : throw new ArgumentException("There are no rules; name at least one.", nameof(rules));

    /// <inheritdoc cref="ThrottleApplication.DisableThrottle"/>
    public static RouteHandlerBuilder DisableThrottle(this RouteHandlerBuilder endpoints) => ThrottleApplication.DisableThrottle(endpoints);

    /// <inheritdoc cref="ThrottleApplication.DisableThrottle"/>
    public static RouteGroupBuilder DisableThrottle(this RouteGroupBuilder endpoints) => ThrottleApplication.DisableThrottle(endpoints);

    /// <inheritdoc cref="ThrottleApplication.DisableThrottle"/>
    public static IEndpointConventionBuilder DisableThrottle(this IEndpointConventionBuilder endpoints) => ThrottleApplication.DisableThrottle(endpoints);
}
