using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;

namespace Throttle.Server.Http;

/// <summary>
/// A request's body, read as JSON. The framework's own binding accepts only the content type of JSON, and therefore refuses a plain <c>curl
/// -d</c>. It also does not report which value is wrong.
/// </summary>
/// <param name="Value">The body.</param>
internal readonly record struct Body<T>(T Value) : IEndpointParameterMetadataProvider
    where T : notnull
{
    /// <summary>Reads the body of a request.</summary>
    public static async ValueTask<Body<T>> BindAsync(HttpContext context) => new(await RequestBody.ReadJsonAsync<T>(context).ConfigureAwait(false));

    /// <inheritdoc/>
    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(new AcceptsMetadata(["application/json", "*/*"], typeof(T)));
        foreach (var status in (ReadOnlySpan<int>)[400, 413, 415])
        {
            builder.Metadata.Add(ApiRoutes.ProblemOf(status));
        }
    }
}
