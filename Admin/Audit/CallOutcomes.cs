using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Server.Audit;

/// <summary>Tells what became of a call that concerns several rules, in the same way for every protocol.</summary>
internal static class CallOutcomes
{
    /// <summary>Whether a rule may have counted the request without an answer.</summary>
    public static bool IsOutcomeUnknown(this IReadOnlyList<RuleDecision> rules)
    {
        for (var i = 0; i < rules.Count; i++)
        {
            if (rules[i].Error is { IsOutcomeUnknown: true })
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the reason why a refund is not complete; null if it is.</summary>
    public static Failure? FailureOf(Decision refund) => FailureOf([.. refund.Rules.Select(rule => (rule.Rule, rule.Error))]);

    /// <summary>Whether to report that a refund has paid. Without an id, it is enough that a rule was asked.</summary>
    public static bool IsReturnedWith(this Decision refund, string? id) =>
        id is null && !refund.IsLocal ? refund.Rules.Count > 0 : refund.IsReturned;

    /// <summary>Returns a refund that is complete, and throws for any other.</summary>
    public static Decision OrThrow(this Decision refund) => FailureOf(refund) is { } failure ? throw new FailureException(failure) : refund;

    /// <summary>Returns a settlement that is complete, and throws for any other.</summary>
    public static IReadOnlyList<SettledRule> OrThrow(this IReadOnlyList<SettledRule> settled) =>
        FailureOf([.. settled.Select(rule => (rule.Rule, rule.Error))]) is { } failure ? throw new FailureException(failure) : settled;

    /// <summary>Returns the value of an answer, and throws if the bucket did not answer.</summary>
    public static TResult? OrThrow<TResult>(this Answer<TResult> answer) =>
        answer.Error is { } failure ? throw new FailureException(failure) : answer.Value;

    /// <summary>Ends a lease, and throws if a bucket does not answer.</summary>
    public static async ValueTask<bool> EndLeaseOrThrowAsync(this IThrottle throttle, string lease, CancellationToken cancellationToken)
    {
        if (throttle is not ILeaseAnswers leases)
        {
            return await throttle.EndLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        }

        var answer = await leases.TryEndLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        return answer.OrThrow();
    }

    /// <summary>Renews a lease, and throws if a bucket does not answer.</summary>
    public static async ValueTask<DateTimeOffset?> RenewLeaseOrThrowAsync(
        this IThrottle throttle, string lease, CancellationToken cancellationToken)
    {
        if (throttle is not ILeaseAnswers leases)
        {
            return await throttle.RenewLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        }

        var answer = await leases.TryRenewLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        return answer.OrThrow();
    }

    /// <summary>Whether earlier calls had settled the hold under all rules that know it.</summary>
    public static bool IsRepeated(this IReadOnlyList<SettledRule> settled) =>
        settled.Any(rule => rule.IsRepeated) && settled.All(rule => rule.IsRepeated || rule is { Settlement: null, Error: null });

    /// <summary>Tells the caller of a failed change what to do.</summary>
    public static string AdviceFor(Failure failure, string? id) => (failure.IsOutcomeUnknown ? "The outcome is unknown. " : "")
        + (id is null ? "Try again later." : ShownText.Of(id) == id ? $"Repeat the call with the id '{id}'." : "Repeat the call with the same id.");

    /// <summary>A shadow rule does not spoil the result of enforced ones.</summary>
    private static Failure? FailureOf((Rule Rule, Failure? Error)[] rules)
    {
        var isEnforced = Array.Exists(rules, one => one.Rule.Mode == RuleMode.Enforce);
        return rules.Where(one => !isEnforced || one.Rule.Mode == RuleMode.Enforce).Select(one => one.Error).OfType<Failure>().MaxBy(error => error.IsOutcomeUnknown);
    }
}
