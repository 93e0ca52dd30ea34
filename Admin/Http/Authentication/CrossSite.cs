using Microsoft.AspNetCore.Http;

namespace Throttle.Server.Http;

/// <summary>
/// Refuses requests that a page of another site makes its visitor's browser send. A browser sends a simple POST without asking the server
/// first. Such a request takes permits even if the page cannot read the answer.
/// </summary>
/// <remarks>
/// Browsers report the origin of a request in <c>Sec-Fetch-Site</c>, older ones only in <c>Origin</c>, and a page cannot change these
/// headers. Other clients send neither.
/// </remarks>
internal static class CrossSite
{
    /// <summary>The header field that the console and the command line add to their requests. Its value does not matter.</summary>
    public const string ConsoleHeader = "Throttle-Console";

    /// <summary>Throws if the browser reports that another origin caused the request.</summary>
    public static void Check(HttpContext context)
    {
        var headers = context.Request.Headers;
        if (headers["Sec-Fetch-Site"] is { Count: > 0 } sites)
        {
            foreach (var site in sites)
            {
                if (site is not ("same-origin" or "none"))
                {
                    throw Refused("Sec-Fetch-Site", site);
                }
            }

            return;
        }

        foreach (var origin in headers.Origin)
        {
            // Do not compare the scheme, because a proxy in front of the server may have ended TLS.
            if (!Uri.TryCreate(origin, UriKind.Absolute, out var uri) || !IsHost(context.Request.Host, uri))
            {
                throw Refused("Origin", origin);
            }
        }
    }

    /// <summary>
    /// Throws if a change could be a form of another site whose origin an old browser or a proxy has left out. Call it after
    /// <see cref="Check"/> if browsers may send the login by themselves.
    /// </summary>
    public static void CheckUnreported(HttpRequest request)
    {
        var headers = request.Headers;
        var isReported = headers.ContainsKey("Sec-Fetch-Site") || headers.Origin.Count > 0;
        var isNoForm = headers.ContainsKey(ConsoleHeader) || RuleBody.IsJson(request.ContentType) is not null;

        // A proxy may turn a cookie into a token.
        var hasOnlyToken = headers.Cookie.Count == 0
            && headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase);
        if (!isReported && !isNoForm && !hasOnlyToken)
        {
            throw new ApiProblemException(
                403, "cross-origin", $"A page of another site could have sent this request; add the header '{ConsoleHeader}: 1'.");
        }
    }

    private static bool IsHost(HostString host, Uri origin) =>
        string.Equals(host.Host, origin.Host, StringComparison.OrdinalIgnoreCase)
        && (host.Port is { } port ? port == origin.Port : origin.IsDefaultPort);

    private static ApiProblemException Refused(string field, string? value) => new(
        403, "cross-origin", $"{field} is '{ApiProblem.Shorten(value ?? "")}'; pages of other sites may not send this request.");
}
