using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace Throttle.Server.Http;

/// <summary>Checks whether an endpoint accepts a request, before the request's body is read.</summary>
/// <param name="IsChange">Whether the endpoint may change any state, even only a bucket's level. Pages of other sites may not call such an
/// endpoint.</param>
/// <param name="Query">The allowed names in the query.</param>
/// <param name="Path">Finds the bucket in the path; null for paths without one.</param>
internal sealed record RequestChecks(bool IsChange, string[] Query, BucketPath? Path)
{
    /// <summary>Derives the checks from the endpoint's route and from the parameters of its handler, and adds them.</summary>
    public static void AddTo(EndpointBuilder endpoint)
    {
        var pattern = ((RouteEndpointBuilder)endpoint).RoutePattern;
        var methods = endpoint.Metadata.OfType<IHttpMethodMetadata>().LastOrDefault()?.HttpMethods ?? [];
        var names = endpoint.Metadata.OfType<MethodInfo>().Last().GetParameters()
            .Where(parameter => parameter.ParameterType == typeof(string) && !parameter.IsDefined(typeof(FromHeaderAttribute)))
            .Select(parameter => parameter.Name!);
        endpoint.Metadata.Add(new RequestChecks(
            !methods.Contains(HttpMethods.Get),
            [.. names.Where(name => pattern.GetParameter(name) is null)],
            pattern.GetParameter("rule") is null ? null : new BucketPath(pattern.RawText!)));
        if (!methods.Contains(HttpMethods.Get))
        {
            HttpReplay.AddTo(endpoint);
        }
    }

    /// <summary>Checks a request, and passes it on if it is valid.</summary>
    public static Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<RequestChecks>() is { } checks)
        {
            checks.Check(context);
        }

        return next(context);
    }

    private void Check(HttpContext context)
    {
        if (Path is not null)
        {
            // An application that hosts the API has its own telemetry.
            KeyInUrl.HideIn(context.Features.Get<IHttpActivityFeature>()?.Activity);
        }

        context.Response.Headers.XContentTypeOptions = "nosniff";
        if (IsChange)
        {
            CrossSite.Check(context);
        }

        Path?.Decode(context);
        if (context.Request.QueryString.HasValue)
        {
            QueryNames.Check(context.Request, Query);
        }
    }
}
