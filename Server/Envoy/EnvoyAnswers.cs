using Microsoft.AspNetCore.Http;
using Throttle.Core.Failures;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>
/// Answers requests of every protocol that Envoy's service has: by Envoy's configuration, and by Throttle's rules for every domain that the
/// configuration does not have.
/// </summary>
/// <param name="rules">Answers by Throttle's rules.</param>
/// <param name="options">The options for the answers.</param>
/// <param name="warnings">Warns about hits that are not counted.</param>
/// <param name="service">Answers by Envoy's configuration; null without one.</param>
internal sealed class EnvoyAnswers(EnvoyRules rules, EnvoyOptions options, EnvoyWarnings warnings, EnvoyService? service = null)
{
    /// <summary>Answers a request. A caller that gives hits back must have been allowed to.</summary>
    /// <exception cref="ApiProblemException">The request is invalid.</exception>
    /// <exception cref="FailureException">A bucket did not answer.</exception>
    public async ValueTask<EnvoyAnswer> AnswerAsync(HttpContext context, EnvoyRequest request, CancellationToken cancellationToken)
    {
        if (request.Asks)
        {
            context.RequireAsk();
        }

        EnvoyPlan? plan = null;
        EnvoyVerdict verdict;
        if (service?.Claim(request.Domain) != true)
        {
            verdict = await rules.DecideAsync(context, request, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            // Envoy's limits belong to no rule that a token could name.
            context.CheckAllRules();
            (verdict, plan) = await service.DecideAsync(request, cancellationToken).ConfigureAwait(false);
        }

        if (verdict.IsOver && request.HitsAddend > 1 && !Array.TrueForAll(request.Descriptors, options.CountsRefused))
        {
            warnings.NoteUncounted(request.HitsAddend);
        }

        return new(
            verdict,
            options.Headers ? [.. HeadersOf(verdict)] : [],
            options.Metadata ? EnvoyDynamicMetadata.Of(request, plan, verdict) : null);
    }

    private static IEnumerable<EnvoyBodies.EnvoyHeader> HeadersOf(EnvoyVerdict verdict)
    {
        if (verdict.Nearest is not { Limit: { } limit } nearest)
        {
            yield break;
        }

        yield return EnvoyBodies.EnvoyHeader.Of("RateLimit-Limit", limit.RequestsPerUnit);
        yield return EnvoyBodies.EnvoyHeader.Of("RateLimit-Remaining", nearest.Remaining);
        if (nearest.ResetSeconds is { } seconds)
        {
            yield return EnvoyBodies.EnvoyHeader.Of("RateLimit-Reset", seconds);
        }
    }
}
