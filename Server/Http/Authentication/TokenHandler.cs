using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Throttle.Server.Access;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>Authenticates callers by a token in <c>Authorization: Bearer …</c>, or in the cookie of the console.</summary>
/// <remarks>The handler does not log. Otherwise anybody could fill the log with refused requests.</remarks>
internal sealed class TokenHandler(IOptionsMonitor<TokenOptions> options, UrlEncoder encoder)
    : AuthenticationHandler<TokenOptions>(options, NullLoggerFactory.Instance, encoder)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";
    private string? _retryAfter;

    /// <summary>Returns the token in <c>Authorization: Bearer …</c>; null if there is none.</summary>
    public static string? BearerOf(HttpRequest request) =>
        request.Headers.Authorization.ToString() is var authorization && authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
            ? authorization[Bearer.Length..].Trim()
            : null;

    /// <inheritdoc/>
    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        AccessToken? token = null;
        var problem = Options.HaveTokens() ? FaultOf(out token) : LoopbackHosts.FaultOf(Context);
        return Task.FromResult(problem is null
            ? AuthenticateResult.Success(new(new(new CallerIdentity(token ?? TokenPolicies.LocalToken, Scheme.Name)), Scheme.Name))
            : AuthenticateResult.Fail(new ApiProblemException(problem)));
    }

    /// <inheritdoc/>
    protected override async Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        var problem = ((ApiProblemException)(await HandleAuthenticateOnceAsync().ConfigureAwait(false)).Failure!).Problem;
        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            // The console has a form of its own. For Basic, the browser would ask for a password before the console sees the answer.
            Response.Headers.WWWAuthenticate = Options.AllowsPassword && !TokenCookie.IsFromConsole(Request) ? "Basic realm=\"throttle\", charset=\"UTF-8\""
                : string.Equals(problem.Code, "token-wrong", StringComparison.Ordinal) ? "Bearer realm=\"throttle\", error=\"invalid_token\""
                : "Bearer realm=\"throttle\"";
        }

        Response.Headers.RetryAfter = _retryAfter;
        await ProblemJson.WriteAsync(Context, problem).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    /// <remarks>The token is right, but is for other rules than this request.</remarks>
    protected override Task HandleForbiddenAsync(AuthenticationProperties properties) => ProblemJson.WriteAsync(Context, Context.RuleProblem());

    private ApiProblem? FaultOf(out AccessToken? token)
    {
        token = null;
        var scope = Options.Scope.ToString().ToLowerInvariant();
        if (GivenToken() is not { } given)
        {
            return new(
                401,
                "token-missing",
                $"This request needs {(Options.Kind.Length > 0 ? $"the {Options.Kind} token" : $"a token with the scope {scope}")}; send it as 'Authorization: Bearer TOKEN'{(Options.AllowsPassword ? ", or as a password with any user name" : "")}.");
        }

        (token, var lockedFor) = Options.Check(given, Context.Connection.RemoteIpAddress);
        if (lockedFor > TimeSpan.Zero)
        {
            _retryAfter = RateLimitFields.Seconds(lockedFor.Ticks).ToString(CultureInfo.InvariantCulture);
            return new(429, "too-many-wrong-tokens", $"This address has sent too many wrong tokens; try again in {_retryAfter} s.");
        }

        return token is null ? new(401, "token-wrong", "The token is wrong, or is no longer valid.")
            : token.Scopes.HasFlag(Options.Scope) ? null
            : new(403, "scope-missing", $"The token '{token.Name}' has the scopes {token.Scopes.ToString().ToLowerInvariant()}; this request needs {scope}.");
    }

    private string? GivenToken() => BearerOf(Request) is { } token ? token
        : Options.AllowsPassword && Request.Headers.Authorization.ToString() is var given && given.StartsWith(Basic, StringComparison.OrdinalIgnoreCase)
            ? PasswordOf(given[Basic.Length..].Trim())
        : TokenCookie.Read(Request);

    /// <summary>Returns the password of HTTP Basic credentials; empty if they are malformed.</summary>
    private static string PasswordOf(string credentials)
    {
        var bytes = new byte[credentials.Length];
        if (!Convert.TryFromBase64String(credentials, bytes, out var length))
        {
            return "";
        }

        var text = Encoding.UTF8.GetString(bytes, 0, length);
        return text[(text.IndexOf(':') + 1)..];
    }
}
