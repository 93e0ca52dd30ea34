using System.ComponentModel;
using System.Runtime.ExceptionServices;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Access;

namespace Throttle.Server.Http;

/// <summary>
/// The names of the authorization policies: <c>endpoint.RequireAuthorization(TokenPolicies.Edit)</c>. Each policy has an authentication
/// scheme with the same name. A policy needs a token with its scope, as Bearer. If the server has no tokens, callers on this machine are
/// accepted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TokenPolicies
{
    /// <summary>For requests that take permits. It applies only to a server on which asking needs a token.</summary>
    public const string Ask = "ask";

    /// <summary>For permits that come back without a proof that the caller has taken them.</summary>
    public const string Refund = "refund";

    /// <summary>For confidential information that the operation does not change. Also accepts the token as the password of HTTP Basic.</summary>
    public const string Read = "read";

    /// <summary>For changes of rules and overrides, and for resets.</summary>
    public const string Edit = "edit";

    /// <summary>For operations that concern the server itself.</summary>
    public const string Admin = "admin";

    /// <summary>For other regions. Needs the peer token as Bearer.</summary>
    public const string Peers = "peers";

    /// <summary>The caller on this machine that a server without tokens accepts.</summary>
    internal static readonly AccessToken LocalToken = new(AccessToken.LocalName, AccessScopes.Admin, "");

    /// <summary>Returns the name of the application's user or of the token; null if the caller was not authenticated.</summary>
    internal static string? CallerName(this HttpContext context) =>
        context.Features.Get<ApplicationUser>()?.Name ?? context.User.Identity?.Name;

    /// <summary>Returns the caller's name, and the reason for an edit. The caller must have been authenticated.</summary>
    /// <exception cref="ApiProblemException">The comment is too long, or contains control characters.</exception>
    internal static EditNote NoteOf(this HttpContext context, string? comment = null, string field = "comment") => comment is null || EditNote.IsComment(comment)
        ? new(context.CallerName() ?? AccessToken.LocalName, string.IsNullOrEmpty(comment) ? null : comment)
        : throw new ApiProblemException(ApiProblem.InvalidField(
            field, $"'{comment}'", $"at most {EditNote.MaxCommentLength} characters, without line breaks and other control characters"));

    /// <summary>Whether a request satisfies a policy, for answers that depend on it. If so, the caller is authenticated.</summary>
    internal static async Task<bool> MayAsync(this HttpContext context, string policy)
    {
        if (context.Features.Get<ApplicationUser>() is not null)
        {
            return true;
        }

        var result = await context.AuthenticateAsync(policy).ConfigureAwait(false);
        context.User = result.Principal ?? context.User;
        return result.Succeeded;
    }

    /// <summary>Throws the problem of a caller that does not satisfy a policy, for protocols without a challenge. Otherwise the caller is authenticated.</summary>
    /// <exception cref="ApiProblemException">The token is missing, wrong, or has another scope.</exception>
    internal static async Task RequireAsync(this HttpContext context, string policy)
    {
        var result = await context.AuthenticateAsync(policy).ConfigureAwait(false);
        context.User = result.Principal ?? context.User;
        if (result.Failure is { } refused)
        {
            ExceptionDispatchInfo.Throw(refused);
        }
    }

    /// <summary>Throws if asking needs a token on this server, and the caller's has other scopes; see <see cref="ChecksScopeAttribute"/>.</summary>
    internal static void RequireAsk(this HttpContext context)
    {
        if (context.Features.Get<MissingAsk>() is { } missing)
        {
            throw new ApiProblemException(missing.Problem);
        }
    }

    /// <summary>Passes a request for permits on if its caller has a token with the scope ask.</summary>
    internal static async Task PassAskerAsync(HttpContext context, bool checksRules, RequestDelegate next)
    {
        var result = await context.AuthenticateAsync(Ask).ConfigureAwait(false);
        context.User = result.Principal ?? context.User;
        if (result.Failure is ApiProblemException { Problem: { Code: "scope-missing" } problem } && context.GetEndpoint()?.Metadata.GetMetadata<ChecksScopeAttribute>() is not null)
        {
            context.Features.Set(new MissingAsk(problem));
            await next(context).ConfigureAwait(false);
        }
        else if (!result.Succeeded)
        {
            await context.ChallengeAsync(Ask).ConfigureAwait(false);
        }
        else if (!checksRules && !MayUseRule(context.User, context))
        {
            await context.ForbidAsync(Ask).ConfigureAwait(false);
        }
        else
        {
            await next(context).ConfigureAwait(false);
        }
    }

    /// <summary>Throws if the caller's token is not valid for every rule that matches a request. Call it before permits are taken.</summary>
    internal static void CheckRules(this HttpContext context, RuleSet rules, in ThrottleRequest request)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token } && token.FindUncovered(rules, request) is { } rule)
        {
            throw new ApiProblemException(ProblemOf(token, rule));
        }
    }

    /// <summary>Throws if the caller's token is not valid for every rule of a lease or a hold.</summary>
    /// <exception cref="FormatException">The text is not a lease or a hold.</exception>
    internal static void CheckProof(this HttpContext context, RuleSet rules, string leaseOrHold)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token } && token.FindUncovered(rules, leaseOrHold) is { } rule)
        {
            throw new ApiProblemException(ProblemOf(token, rule));
        }
    }

    /// <summary>Throws if a new or edited rule would affect a rule for which the caller's token is not valid.</summary>
    internal static void CheckEdit(this HttpContext context, RuleSet rules, Rule rule)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token } && token.FaultOfEdit(rules, rule) is { } fault)
        {
            throw new ApiProblemException(NotCovered(token, fault));
        }
    }

    /// <summary>Throws if the removal of a rule would affect a rule for which the caller's token is not valid.</summary>
    internal static void CheckRemoval(this HttpContext context, RuleSet rules, string ruleId)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token }
            && token.FaultOfOverflow(rules, ruleId, target: null) is { } fault)
        {
            throw new ApiProblemException(NotCovered(token, fault));
        }
    }

    /// <summary>Throws if the caller's token is only for some rules. Call it where a request concerns no rule that a token could name.</summary>
    internal static void CheckAllRules(this HttpContext context)
    {
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token })
        {
            throw new ApiProblemException(ProblemOf(token, null));
        }
    }

    /// <summary>Whether the caller's token is valid for only some rules.</summary>
    internal static bool HasLimitedToken(this HttpContext context) => context.User.Identity is CallerIdentity { Token.IsLimited: true };

    /// <summary>Returns the answer to a caller whose token is not valid for the rule of the request.</summary>
    internal static ApiProblem RuleProblem(this HttpContext context) =>
        ProblemOf(((CallerIdentity)context.User.Identity!).Token, RuleOf(context));

    private static ApiProblem ProblemOf(AccessToken token, string? rule) =>
        NotCovered(token, $"this request concerns {(rule is null ? "all rules" : $"the rule '{ApiProblem.Shorten(rule)}'")}");

    private static ApiProblem NotCovered(AccessToken token, string fault) =>
        new(403, "rule-not-covered", $"The token '{token.Name}' is valid for the rules {string.Join(", ", token.Rules ?? [])}; {fault}.");

    /// <summary>Whether the caller's token is valid for the rule that the request names.</summary>
    internal static bool MayUseRule(ClaimsPrincipal caller, HttpContext context) =>
        caller.Identity is not CallerIdentity { Token: { IsLimited: true } token } || (RuleOf(context) is { } rule && token.Covers(rule));

    /// <summary>Returns the only rule that a request concerns, by its path or its query; null if there is none.</summary>
    private static string? RuleOf(HttpContext context)
    {
        var route = context.Request.RouteValues;

        // The query counts only where the endpoint uses it.
        return (route["rule"] ?? route["id"]) as string
            ?? (context.GetEndpoint()?.Metadata.GetMetadata<RequestChecks>()?.Query.Contains("rule", StringComparer.Ordinal) == true
                ? context.Request.Query["rule"].ToString() is { Length: > 0 } named ? named : null
                : null);
    }

    private sealed record MissingAsk(ApiProblem Problem);
}
