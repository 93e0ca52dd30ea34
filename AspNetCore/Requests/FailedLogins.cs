using Microsoft.AspNetCore.Http;
using Throttle.Core;

namespace Throttle.AspNetCore.Requests;

/// <summary>The rules that count the status 401 or 403; see <see cref="ThrottleMiddlewareOptions.CountedStatuses"/>.</summary>
/// <remarks>
/// A locked-out client must get the same answer for wrong and right credentials, or it could go on guessing. So each rule is asked by its name, and its
/// refusal is the whole answer. Other rules would tell whether the request has a user.
/// </remarks>
internal sealed class FailedLogins(EndpointThrottle throttle, IDictionary<string, int[]> counted)
{
    /// <summary>Whether the application has such a rule.</summary>
    public bool AreCounted { get; } = counted.Values.Any(statuses => statuses.Any(IsDenial));

    public static bool IsDenial(int status) => status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden;

    /// <summary>Whether a rule counts a status; with null, any denial.</summary>
    public bool Counts(string rule, int? status) =>
        counted.TryGetValue(rule, out var statuses) && (status is { } denial ? statuses.Contains(denial) : statuses.Any(IsDenial));

    /// <summary>Counts a denial, and looks for a lockout. It is not cancelled, because a client that hangs up counts, too.</summary>
    /// <param name="request">The request, without a rule.</param>
    /// <param name="rules">The rules of the request; see <see cref="NamedRules.Of(IThrottleMetadata)"/>.</param>
    /// <param name="status">The status to count; null to count nothing.</param>
    /// <returns>The first refusal; null if there is none.</returns>
    public async Task<Decision?> AskAsync(ThrottleRequest request, string?[] rules, int? status)
    {
        request = new(request.Attributes);
        var matching = rules.Contains(null)
            ? (await throttle.PeekAsync(request, CancellationToken.None).ConfigureAwait(false)).Rules.Select(answer => answer.Rule.Id)
            : [];
        Decision? refusal = null;
        foreach (var rule in matching.Concat(rules.OfType<string>()).Distinct(StringComparer.Ordinal).Where(rule => Counts(rule, status: null)))
        {
            var decision = status is not null && Counts(rule, status)
                ? await TakeAsync(request with { Rule = rule }).ConfigureAwait(false)
                : await throttle.PeekAsync(request with { Rule = rule }, CancellationToken.None).ConfigureAwait(false);
            refusal ??= decision.IsAllowed ? null : decision;
        }

        return refusal;
    }

    private async Task<Decision> TakeAsync(ThrottleRequest request)
    {
        var decision = await throttle.AcquireAsync(request, CancellationToken.None).ConfigureAwait(false);
        await using var lease = new PermitLease(throttle.OwnerOf(decision), decision);
        return decision;
    }
}
