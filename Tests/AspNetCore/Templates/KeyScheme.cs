using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>Reads a key from the header that has the name of the scheme. Keys that begin with "right" are users.</summary>
internal sealed class KeyScheme(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory log, UrlEncoder encoder)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
        Request.Headers[Scheme.Name].ToString() is var key && key.StartsWith("right", StringComparison.Ordinal)
            ? AuthenticateResult.Success(new(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, key)], Scheme.Name)), Scheme.Name))
            : AuthenticateResult.Fail("The key is wrong."));
}
