using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Server.Http;

/// <summary>Adds the common behaviour of all endpoints, and descriptions that their types cannot express.</summary>
internal static class ApiRoutes
{
    /// <summary>JSON is accepted with any content type, because a plain <c>curl -d</c> sends the content type of a form.</summary>
    private static readonly string[] Json = ["application/json", "*/*"];

    /// <summary>The methods of an endpoint that changes nothing. HEAD is allowed wherever GET is; the server then leaves out the body.</summary>
    public static readonly string[] Reading = [HttpMethods.Get, HttpMethods.Head];

    /// <summary>
    /// The ends of paths to buckets and queues: without a key, for a rule without key attributes, and with one. Each has a suffix for the
    /// name of the operation.
    /// </summary>
    public static readonly (string Path, string Name)[] WithoutAndWithKey = [("", ""), ("/{**key}", "Keyed")];

    /// <summary>
    /// Adds the checks for requests to an endpoint, and its name in the OpenAPI document. The comment of the handler is its description.
    /// </summary>
    public static TBuilder AsApi<TBuilder>(this TBuilder endpoint, string name)
        where TBuilder : IEndpointConventionBuilder
    {
        endpoint.Finally(RequestChecks.AddTo);
        return endpoint.WithName(name);
    }

    /// <summary>Requires one of the <see cref="TokenPolicies"/> on a server. An application applies its own policy instead.</summary>
    public static TBuilder Needs<TBuilder>(this TBuilder endpoint, string policy)
        where TBuilder : IEndpointConventionBuilder => endpoint.RequireAuthorization(new TokenScopeAttribute(policy));

    /// <summary>Describes an endpoint that reads the request itself, and allows only GET and HEAD.</summary>
    public static IEndpointConventionBuilder AsReading(this IEndpointConventionBuilder endpoint, string name, string summary, string description)
    {
        endpoint.Add(builder =>
        {
            // The OpenAPI document lists only endpoints with this metadata.
            builder.Metadata.Add(builder.RequestDelegate!.Method);
            builder.Metadata.Add(new HttpMethodMetadata(Reading));
        });
        return endpoint.WithName(name).WithSummary(summary).WithDescription(description);
    }

    /// <summary>Marks an endpoint that takes permits. If asking needs a token on this server, the endpoint accepts only callers with one.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="checksRules">
    /// Whether the endpoint calls <see cref="TokenPolicies.CheckRules"/> for each request. If it does not, a token for some rules is accepted
    /// only if the path names such a rule.
    /// </param>
    public static TBuilder Asks<TBuilder>(this TBuilder endpoint, bool checksRules)
        where TBuilder : IEndpointConventionBuilder
    {
        endpoint.Finally(builder =>
        {
            if (builder.ApplicationServices.GetRequiredService<ThrottleApiOptions>().AskNeedsToken)
            {
                var next = builder.RequestDelegate!;
                builder.RequestDelegate = context => TokenPolicies.PassAskerAsync(context, checksRules, next);
            }
        });
        return endpoint;
    }

    /// <summary>Declares the body of the request, for an endpoint whose parameters do not show it.</summary>
    public static IEndpointConventionBuilder Takes<T>(this IEndpointConventionBuilder endpoint, params string[] contentTypes) =>
        endpoint.WithMetadata(new AcceptsMetadata(contentTypes.Length == 0 ? Json : [.. contentTypes, "*/*"], typeof(T))).Fails(400, 413, 415);

    /// <summary>Declares the body of the answer, for an endpoint whose result does not show it.</summary>
    public static IEndpointConventionBuilder Gives<T>(this IEndpointConventionBuilder endpoint, params ReadOnlySpan<int> statuses)
    {
        foreach (var status in statuses)
        {
            endpoint.WithMetadata(new ProducesResponseTypeMetadata(status, typeof(T), ["application/json"]));
        }

        return endpoint;
    }

    /// <summary>Declares the problem statuses of an endpoint.</summary>
    public static TBuilder Fails<TBuilder>(this TBuilder endpoint, params ReadOnlySpan<int> statuses)
        where TBuilder : IEndpointConventionBuilder
    {
        foreach (var status in statuses)
        {
            endpoint.WithMetadata(ProblemOf(status));
        }

        return endpoint;
    }

    /// <summary>Declares a header of the answers with certain statuses.</summary>
    public static TBuilder WithHeader<TBuilder>(this TBuilder endpoint, string name, string description, params int[] statuses)
        where TBuilder : IEndpointConventionBuilder => endpoint.WithMetadata(new AnswerHeader(name, description, statuses));

    /// <summary>Declares the headers with the limits, and the header that tells when to retry.</summary>
    public static IEndpointConventionBuilder WithLimitHeaders(this IEndpointConventionBuilder endpoint, params int[] statuses) => endpoint
        .WithHeader("RateLimit-Policy", "The decisive rule and up to 15 other enforced rules that matched. Each has the quota q, and the time w in seconds in which the quota refills. A batch does not have this header.", statuses)
        .WithHeader("RateLimit", "The same rules. Each has the remaining permits r, and the time t in seconds until more are available. A batch does not have this header.", statuses)
        .WithHeader("Retry-After", "Whole seconds, rounded up, at least 1. The header is missing if the cost is above the limit.", 429);

    /// <summary>Returns the description of a problem response.</summary>
    public static IProducesResponseTypeMetadata ProblemOf(int status) =>
        new ProducesResponseTypeMetadata(status, typeof(ApiProblem), [ProblemJson.ContentType]);
}
