using System.Net;
using Microsoft.AspNetCore.Authentication;
using Throttle.Server.Access;

namespace Throttle.Server.Http;

/// <summary>The tokens that authenticate a request, and the forms in which they are accepted.</summary>
internal sealed class TokenOptions : AuthenticationSchemeOptions
{
    /// <summary>The scope that a token needs.</summary>
    public AccessScopes Scope { get; set; } = AccessScopes.Admin;

    /// <summary>The kind of token, for messages.</summary>
    public string Kind { get; set; } = "";

    /// <summary>Whether there are tokens. If there are none, only callers on this machine are accepted.</summary>
    public Func<bool> HaveTokens { get; set; } = () => false;

    /// <summary>Checks a token from an address.</summary>
    public Func<string, IPAddress?, CallerCheck> Check { get; set; } = (_, _) => default;

    /// <summary>
    /// Whether the token is also accepted as the password of HTTP Basic, which browsers ask for. Use this only for endpoints that change
    /// nothing, because browsers also send the password with requests that another site's page causes.
    /// </summary>
    public bool AllowsPassword { get; set; }
}
