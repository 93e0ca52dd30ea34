using System.Globalization;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.WebUtilities;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Answers;

/// <summary>The content of a problem+json document (RFC 9457), with our own members.</summary>
public sealed class ApiProblem : ProblemDetails
{
    private const int MaxShownValue = 100;

    /// <summary>An empty one, for a serializer to fill.</summary>
    public ApiProblem()
    {
    }

    /// <summary>A problem that is told by its status and code.</summary>
    /// <param name="status">The HTTP status.</param>
    /// <param name="code">The kind of problem, for programs: <c>too-many-attributes</c>.</param>
    /// <param name="detail">What is wrong, with the value and the allowed range, for people.</param>
    public ApiProblem(int status, string code, string detail) =>
        (Type, Title, Status, Code, Detail) = ("about:blank", ReasonPhrases.GetReasonPhrase(status), status, code, detail);

    /// <summary>The kind of problem, for programs.</summary>
    public string? Code { get; set; }

    /// <summary>The id under which the server's log says what failed.</summary>
    [JsonPropertyName("failure")]
    public string? FailureId { get; set; }

    /// <summary>True if the failed call may have taken effect; otherwise missing.</summary>
    public bool? OutcomeUnknown { get; set; }

    /// <summary>The id with which to repeat the failed call, so that it takes effect once.</summary>
    public string? Id { get; set; }

    /// <summary>The field at fault.</summary>
    public string? Field { get; set; }

    /// <summary>The value it had, cut to 100 characters.</summary>
    public string? Value { get; set; }

    /// <summary>The allowed values.</summary>
    public string? Allowed { get; set; }

    /// <summary>Seconds until it is worth trying again.</summary>
    public decimal? RetryAfter => RetryAfterTicks is { } ticks ? Ticks.ToSeconds(ticks) : null;

    /// <summary>Ticks until it is worth trying again.</summary>
    [JsonIgnore]
    public long? RetryAfterTicks { get; set; }

    /// <summary>The rules that refused.</summary>
    [JsonPropertyName("violated-policies")]
    public IReadOnlyList<string>? ViolatedPolicies { get; set; }

    /// <summary>The version of the rules in force, where an edit named another.</summary>
    public long? CurrentVersion { get; set; }

    /// <summary>Everything that is wrong with a set of rules.</summary>
    public IReadOnlyList<RuleFault>? Faults { get; set; }

    /// <summary>A field whose value is out of range.</summary>
    public static ApiProblem InvalidField(string field, string value, string allowed, string code = "invalid-field")
    {
        var shown = Shorten(value);
        return new ApiProblem(400, code, $"{field} is {shown}; use {allowed}.")
        {
            Field = field,
            Value = shown,
            Allowed = allowed,
        };
    }

    /// <summary>
    /// A refusal: 429 as the IETF draft (draft-ietf-httpapi-ratelimit-headers-10) has it, or 503 where a rule could not be asked
    /// and its on-error is deny. It does not reveal what failed inside.
    /// </summary>
    public static ApiProblem Refused(Decision decision)
    {
        if (decision.Error is not null)
        {
            var unavailable = Unavailable(decision.Error);
            unavailable.Detail = "A limit could not be checked; try again later.";
            return unavailable;
        }

        if (decision.Rule is null)
        {
            return Quota(decision, "no-rule-matches", "No rule matches the request, and such requests are refused here.");
        }

        var rule = decision.Rule.Id;
        if (decision.Rule.Limit is BlockSpec)
        {
            return new(StatusOf(decision), "blocked", decision.Reason ?? $"Rule '{rule}' blocks the request.") { ViolatedPolicies = Violated(decision) };
        }

        var refusal = decision.IsPaused ? "is paused for this key" : "refuses the request for now";

        // A balance that starts empty counts as fresh, and so has nothing to reset.
        var lacksCredit = decision.ResetAfter == TimeSpan.MaxValue || decision is { Rule.Limit: CreditsSpec, Remaining: 0 };
        return decision.NeverFits && lacksCredit
            ? Quota(decision, "credits-used-up", $"Rule '{rule}' has {decision.Remaining} permits left for this key. They do not come back by time; add a credit.")
            : decision.NeverFits
            ? Quota(decision, "never-fits", $"The request costs more than rule '{rule}' can ever allow: its limit is {decision.Limit}.")
            : Quota(decision, "quota-exceeded", string.Create(
                CultureInfo.InvariantCulture,
                $"Rule '{rule}' {refusal}; try again in {RateLimitFields.Seconds(decision.RetryHint.Ticks)} s."));
    }

    /// <summary>503 where something failed here. It has the failure's reason and id, and a time after which to try again.</summary>
    public static ApiProblem Unavailable(Failure failure) =>
        new(StatusCodes.Status503ServiceUnavailable, "unavailable", $"{failure} Try again later.")
        {
            FailureId = failure.Id,
            RetryAfterTicks = Failure.RetryAfter.Ticks,
        };

    /// <summary>200; 429 for a refusal, or 403 if a rule that blocks says so; 503 when the rule could not be asked and its <c>on-error</c> is deny.</summary>
    public static int StatusOf(Decision decision) =>
        decision.IsAllowed ? StatusCodes.Status200OK
        : decision.Error is not null ? StatusCodes.Status503ServiceUnavailable
        : decision.Rule?.Limit is BlockSpec { IsForbidden: true } ? StatusCodes.Status403Forbidden
        : StatusCodes.Status429TooManyRequests;

    /// <summary>Whether the request had the id of another one.</summary>
    internal bool IsOfReusedId { get; private init; }

    /// <summary>A request that <see cref="IThrottle"/> could not be asked: the message, without what the runtime adds to it.</summary>
    /// <param name="e">What it threw.</param>
    /// <param name="at">What the message begins with.</param>
    public static ApiProblem Misuse(ArgumentException e, string at = "")
    {
        var tail = e.Message.IndexOf(" (Parameter '", StringComparison.Ordinal);
        var detail = at + (tail < 0 ? e.Message : e.Message[..tail]);
        var isUnknownRule = e is UnknownRuleException;
        return new(StatusCodes.Status400BadRequest, isUnknownRule ? "no-such-rule" : "invalid-request", detail)
        {
            Field = isUnknownRule ? "rule" : null,
            IsOfReusedId = e.ParamName is nameof(RequestId),
        };
    }

    /// <summary>A value that is too long to be matched.</summary>
    public static ApiProblem TooLong(BadHttpRequestException e) => new(e.StatusCode, "attribute-too-long", e.Message);

    private static ApiProblem Quota(Decision decision, string code, string detail) => new(StatusOf(decision), code, detail)
    {
        Type = "https://iana.org/assignments/http-problem-types#quota-exceeded",
        Title = "Request cannot be satisfied as assigned quota has been exceeded",
        ViolatedPolicies = Violated(decision),
        RetryAfterTicks = decision.NeverFits ? null : decision.RetryHint.Ticks,
    };

    private static string[] Violated(Decision decision) => [.. decision.Rules.Where(r => r.Rule.Mode == RuleMode.Enforce && !r.IsAllowed).Select(r => r.Rule.Id)];

    /// <summary>The value as an error shows it: 100 characters at most, no half character at the end.</summary>
    public static string Shorten(string value) => ShownText.Cut(value, MaxShownValue);
}
