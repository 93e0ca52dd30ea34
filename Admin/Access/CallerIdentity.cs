using System.Security.Claims;

namespace Throttle.Server.Access;

/// <summary>The identity of an authenticated caller.</summary>
/// <param name="token">The caller's token.</param>
/// <param name="scheme">The authentication scheme.</param>
internal sealed class CallerIdentity(AccessToken token, string scheme) : ClaimsIdentity([new(ClaimTypes.Name, token.Name)], scheme)
{
    /// <summary>The caller's token.</summary>
    public AccessToken Token => token;
}
