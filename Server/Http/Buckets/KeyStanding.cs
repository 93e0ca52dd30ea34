using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Reads the balance and the plan of a key.</summary>
internal static class KeyStanding
{
    /// <summary>Completes the state of a bucket; null if the bucket could not be asked.</summary>
    public static async Task<Standing?> StandingOfAsync(this IThrottle throttle, RuleDecision bucket, CancellationToken cancellationToken)
    {
        var answer = bucket.Error is null ? await throttle.RunAsync(bucket.Rule.Id, bucket.Key, new StandingOp(), cancellationToken).ConfigureAwait(false) : null;

        // A cluster with silos of version 0.1.0 does not know the operation, and has no debts.
        return answer?.Error?.Reason == FailureReason.Upgrading
            ? new(bucket.Rule.Limit.HasBuckets && bucket.Limiter.ResetAfterTicks > 0, bucket.Rule.AllLimits.All(limit => limit is CreditsSpec) ? bucket.Limiter.Remaining : null, null)
            : answer?.Value;
    }

    /// <summary>Names the plans whose limit the bucket has; null if there is none. An unused bucket has forgotten its plan.</summary>
    public static string[]? PlansIn(this Standing standing, Rule rule) =>
        standing.IsUsed && rule.Plans?.All.Append(new Plan("default", rule.Limit)).Where(plan => plan.Limit == standing.Limit).ToArray() is [_, ..] plans
            ? Array.ConvertAll(plans, plan => plan.Value)
            : null;
}
