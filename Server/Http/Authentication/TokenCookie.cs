using Microsoft.AspNetCore.Http;

namespace Throttle.Server.Http;

/// <summary>
/// The cookie that holds the token of an operator who has signed in at the console. Scripts cannot read it, so a fault in the page does not
/// reveal the token.
/// </summary>
/// <remarks>
/// Browsers add cookies to requests that the pages of neighbouring hosts and ports cause. The cookie therefore counts only together with a
/// header field. A browser adds this field to a request of another origin only if the server permits it first, and this server never does.
/// </remarks>
internal static class TokenCookie
{
    private const string Name = "throttle-token";

    /// <summary>Whether a script of the console sent the request.</summary>
    public static bool IsFromConsole(HttpRequest request) => request.Headers.ContainsKey(CrossSite.ConsoleHeader);

    /// <summary>Returns the token in the cookie; null if there is none, or if another page could have caused the request.</summary>
    public static string? Read(HttpRequest request) => IsFromConsole(request) ? request.Cookies[Name] : null;

    /// <summary>Stores a token until the browser is closed.</summary>
    public static void Write(HttpContext context, string token) => context.Response.Cookies.Append(Name, token, OptionsFor(context.Request));

    /// <summary>Removes the cookie.</summary>
    public static void Delete(HttpContext context) => context.Response.Cookies.Delete(Name, OptionsFor(context.Request));

    private static CookieOptions OptionsFor(HttpRequest request) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,

        // A proxy in front of the server may have ended TLS. Then only the browser knows that the connection is encrypted.
        Secure = request.IsHttps || request.Headers.Origin.ToString().StartsWith("https:", StringComparison.OrdinalIgnoreCase),
    };
}
