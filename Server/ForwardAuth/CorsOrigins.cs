using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>The origins whose pages may read a refusal. It shows a user's limits, so only a named origin gets credentials.</summary>
internal sealed class CorsOrigins
{
    private const string Any = "*";
    private const string Exposed = "Retry-After, RateLimit, RateLimit-Policy";
    private const string ExposedWithLegacy = $"{Exposed}, X-RateLimit-Limit, X-RateLimit-Remaining, X-RateLimit-Reset";

    private readonly List<string> _origins = [];

    /// <exception cref="ApiProblemException">No browser would send this origin.</exception>
    public void Add(string origin)
    {
        if (origin != Any && !IsOrigin(origin))
        {
            const string Allowed = "* or an origin as browsers send it, such as https://app.example, without a path or a default port";
            throw new ApiProblemException(ApiProblem.InvalidField("cors", origin, Allowed));
        }

        _origins.Add(origin);
    }

    /// <summary>Whether a page of one of these origins asks for permission. A browser sends no cookies with such a request.</summary>
    public bool IsPreflight(IHeaderDictionary request, string? method) =>
        method == HttpMethods.Options
        && request.AccessControlRequestMethod.Count == 1
        && request.Cookie.Count == 0
        && Find(request) is not null;

    /// <summary>Lets the page that made the request read the answer, if its origin is one of these.</summary>
    public void Expose(HttpContext context)
    {
        var answer = context.Response.Headers;
        answer.Vary = "Origin";
        if (Find(context.Request.Headers) is not { } origin)
        {
            return;
        }

        answer.AccessControlAllowOrigin = origin;
        answer.AccessControlExposeHeaders = answer.ContainsKey("X-RateLimit-Limit") ? ExposedWithLegacy : Exposed;
        if (origin != Any)
        {
            answer.AccessControlAllowCredentials = "true";
        }
    }

    private static bool IsOrigin(string text) =>
        Ascii.IsValid(text)
        && Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url.Host.Length > 0
        && text == $"{url.Scheme}://{url.Authority}";

    private string? Find(IHeaderDictionary request)
    {
        if (request.Origin is not [{ } origin])
        {
            return null;
        }

        if (_origins.Contains(origin))
        {
            return origin;
        }

        return _origins.Contains(Any) ? Any : null;
    }
}
