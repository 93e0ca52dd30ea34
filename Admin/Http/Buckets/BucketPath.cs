using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Throttle.Server.Http;

/// <summary>A path that names a bucket: <c>PREFIX{rule}/{key}SUFFIX</c>, or without the key.</summary>
/// <param name="pattern">The route's pattern.</param>
internal sealed class BucketPath(string pattern)
{
    // An application puts its own segments before /v1, and they may have parameters.
    private readonly string _prefix =
        pattern[pattern.LastIndexOf("/v1/", StringComparison.Ordinal)..pattern.IndexOf("{rule}", StringComparison.Ordinal)];

    private readonly string _suffix = pattern[(pattern.LastIndexOf('}') + 1)..];

    /// <summary>Returns the error for an unknown rule.</summary>
    public static ApiProblemException NoSuchRule(string rule) => new(new ApiProblem(
        404, "no-such-rule", $"There is no rule '{ApiProblem.Shorten(rule)}'; GET /v1/rules lists them.")
    {
        Field = "rule",
        Value = ApiProblem.Shorten(rule),
    });

    /// <summary>
    /// Decodes the route's values from the original path. The server's own decoding keeps <c>%2F</c> as it is, and therefore cannot
    /// distinguish it from <c>%252F</c>.
    /// </summary>
    public void Decode(HttpContext context)
    {
        var values = context.Request.RouteValues;
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.AsSpan();
        path = path.IndexOf('?') is >= 0 and var query ? path[..query] : path;
        if (path.IndexOf(_prefix, StringComparison.Ordinal) is >= 0 and var start)
        {
            path = path.EndsWith(_suffix, StringComparison.Ordinal) ? path[..^_suffix.Length] : path;
            path = path[(start + _prefix.Length)..];
            var slash = path.IndexOf('/');
            values["rule"] = Uri.UnescapeDataString(slash < 0 ? path : path[..slash]);
            if (slash >= 0)
            {
                values["key"] = Uri.UnescapeDataString(path[(slash + 1)..]);
            }
        }

        KeyLength.Check(values["key"] as string ?? context.Request.Query["key"].ToString(), "The key");
    }
}
