using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.ForwardAuth;

/// <summary>
/// Lets some refused preflights go on to the application, because a browser hides their refusal from the page. Any client can imitate
/// a preflight, so blocks and failures still stop it, and their number is limited: by the rules for the method OPTIONS, or else here.
/// </summary>
internal sealed class RefusedPreflights(IThrottle throttle, TimeProvider clock)
{
    private const int MaxPerBucketAndMinute = 30;
    private const int MaxBuckets = 10_000;

    private readonly Lock _gate = new();

    // A hash stands for the bucket, so that long keys take no memory.
    private readonly Dictionary<int, int> _passed = [];
    private long _minute;

    public async Task<bool> TryPassAsync(ThrottleRequest[] readings, Decision refusal, CancellationToken cancellationToken)
    {
        if (refusal.Rule is null || refusal.Rules.Any(StopsPreflight))
        {
            return false;
        }

        // The refusal took no permits from these rules.
        var ownRules = refusal.Rules.Select(answer => answer.Rule).Where(IsForPreflights).ToArray();
        foreach (var rule in ownRules)
        {
            var named = Array.ConvertAll(readings, request => request with { Rule = rule.Id });
            var decision = await throttle.ReserveAsync(ThrottleRequest.AllOf(named), cancellationToken).ConfigureAwait(false);
            if (!decision.IsAllowed)
            {
                return false;
            }
        }

        return ownRules.Any(rule => rule.Mode == RuleMode.Enforce) || TryCount(HashCode.Combine(refusal.Rule.Id, refusal.Key));
    }

    private bool TryCount(int bucket)
    {
        lock (_gate)
        {
            var minute = clock.GetUtcNow().UtcTicks / TimeSpan.TicksPerMinute;
            if (minute != _minute)
            {
                _minute = minute;
                _passed.Clear();
            }

            var count = _passed.GetValueOrDefault(bucket);
            var lacksRoom = count == 0 && _passed.Count == MaxBuckets;
            if (lacksRoom || count == MaxPerBucketAndMinute)
            {
                return false;
            }

            _passed[bucket] = count + 1;
            return true;
        }
    }

    private static bool StopsPreflight(RuleDecision answer) =>
        answer is { IsAllowed: false, Rule.Mode: RuleMode.Enforce }
        && (answer.Rule.Limit is BlockSpec || answer.Error is not null || IsForPreflights(answer.Rule));

    private static bool IsForPreflights(Rule rule) => rule.Match.Any(condition =>
        condition is { Attribute: AttributeNames.Method, Kind: ConditionKind.Matches } && condition.Patterns.All(HttpMethods.IsOptions));
}
