using System.Security.Claims;
using Throttle.Core;

namespace Throttle.Server.Access;

/// <summary>The feature of a request that an application's own policy has admitted. Such a caller has every scope.</summary>
/// <param name="Name">The name for the audit log and the history of the rules.</param>
internal sealed record ApplicationUser(string Name)
{
    private const int MaxNameLength = 200;

    // Many identity providers set no name claim, or one that the application has not mapped.
    private static readonly string[] NameClaims =
        ["preferred_username", ClaimTypes.Email, "email", "name", ClaimTypes.NameIdentifier, "sub", "client_id"];

    public static ApplicationUser Of(ClaimsPrincipal user)
    {
        var names = user.Identities.Select(identity => identity.Name).Concat(NameClaims.Select(type => user.FindFirst(type)?.Value));
        var name = names.FirstOrDefault(candidate => !string.IsNullOrWhiteSpace(candidate));
        return new(ShownText.Of(name ?? "anonymous", MaxNameLength));
    }
}
