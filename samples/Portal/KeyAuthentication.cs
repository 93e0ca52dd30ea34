using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace Throttle.Samples.Portal;

/// <summary>Stands in for real authentication. It knows two keys, each with a plan.</summary>
internal sealed class KeyAuthentication(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory log, UrlEncoder encoder)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var key = Request.Headers["X-Key"].ToString();
        Claim[] claims = [new(ClaimTypes.NameIdentifier, key), new("plan", key.Split('-')[0])];
        return Task.FromResult(key is "free-key" or "pro-key"
            ? AuthenticateResult.Success(new(new(new ClaimsIdentity(claims, Scheme.Name)), Scheme.Name))
            : AuthenticateResult.NoResult());
    }
}
