using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Reads the balance and the plan of a key.</summary>
internal static class KeyStanding
{
    /// <summary>Completes the state of a bucket; null if the bucket could not be asked.</summary>
    public static async Task<Standing?> StandingOfAsync(this IThrottle throttle, RuleDecision bucket, CancellationToken cancellationToken)
    {
        var answer = bucket.Error is null ? await throttle.RunAsync(bucket.Rule.Id, bucket.Key, new StandingOp(), cancellationToken).ConfigureAwait(false) : null;
        return answer?.Value;
    }

    /// <summary>Names the plans whose limit the bucket has; null if there is none. An unused bucket has forgotten its plan.</summary>
    public static string[]? PlansIn(this Standing standing, Rule rule) =>
        standing.IsUsed && rule.Plans?.All.Append(new Plan("default", rule.Limit)).Where(plan => plan.Limit == standing.Limit).ToArray() is [_, ..] plans
            ? Array.ConvertAll(plans, plan => plan.Value)
            : null;
}
