using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Laws;

/// <summary>Compares the balance and the quota of a key before and after a refund.</summary>
/// <remarks>An override can hide the quota that paid. <see cref="PeriodLaw"/> then checks that quota when it applies again.</remarks>
internal static class RefundLaw
{
    public static async Task<Levels> MeasureAsync(HistoryRun run, Subscriber subscriber)
    {
        var quota = await run.Throttle.PeekAsync(subscriber.Request(0));
        var standing = await run.Throttle.RunAsync(History.RuleId, subscriber.Key, new StandingOp());
        return new(standing?.Value?.Balance ?? LimitWriter.InitialBalance, quota);
    }

    /// <summary>Checks a refund that claims to have paid so many permits: none if it was refused or repeated.</summary>
    public static void Check(HistoryRun run, GrantedRequest grant, long claimed, Levels before, Levels after)
    {
        if (claimed > 0 && grant.Refunded > 0 && grant.Payer.HasBuckets)
        {
            run.Report(Law.Refunds, "a second refund of one request reports a success");
        }

        var refund = $"a refund that reports {claimed} for a request paid by [{grant.Payer}]";
        if (after.Balance - before.Balance != (grant.Payer is CreditsSpec ? claimed : 0))
        {
            run.Report(Law.Refunds, $"{refund} takes the balance from {before.Balance} to {after.Balance}");
        }

        var shown = before.Quota.Rule!.Limit;
        var gain = after.Quota.Remaining - before.Quota.Remaining;
        var most = MayCount(grant, before.Quota) || (run.MayScaleUse && IsRefilled(grant.Payer)) ? claimed : 0;
        var least = run.MayDropUse ? 0 : Math.Clamp(most - RefilledBeforeWindow(run, grant), 0, VisibleUse(grant, before.Quota));

        // The level is seen through a change of the plan, which scales under proportional, and keeps a full bucket full.
        var isConverted = most > 0 && (run.MayScaleUse || after.Quota.Remaining == after.Quota.Limit);
        if (IsRefilled(shown) && (gain < least || (gain > most && !isConverted)))
        {
            run.Report(Law.Refunds, $"{refund} takes [{shown}] from {before.Quota.Remaining} to {after.Quota.Remaining} left");
        }
    }

    private static bool IsRefilled(LimiterSpec limit) => limit is { HasBuckets: true } and not CreditsSpec;

    private static bool MayCount(GrantedRequest grant, Decision quota)
    {
        var isOfEarlierPeriod = quota.Rule!.Limit is FixedWindowSpec { Calendar: not null } window
            && grant.Decision.At < PeriodLaw.StartOf(window, grant.Subscriber, quota.At);
        return IsRefilled(grant.Payer) && !isOfEarlierPeriod;
    }

    /// <summary>
    /// Returns what a level had refilled when a window took its use over. That part is back already, and <see cref="PeriodLaw"/> forbids
    /// the window to pay it from its own grants.
    /// </summary>
    private static long RefilledBeforeWindow(HistoryRun run, GrantedRequest grant)
    {
        var byWindow = run.Grants
            .Where(later => later.Subscriber.Key == grant.Subscriber.Key && later.Decision.At > grant.Decision.At)
            .FirstOrDefault(later => later.Payer is FixedWindowSpec or SlidingLogSpec or SlidingWindowSpec);
        if (byWindow is null || grant.Payer is not (TokenBucketSpec or GcraSpec))
        {
            return 0;
        }

        var elapsed = byWindow.Decision.At - grant.Decision.At;
        return (long)Math.Ceiling((double)grant.Decision.Limit * elapsed.Ticks / grant.Payer.RefillTicks);
    }

    /// <summary>Returns the use that a refund must lower. An exhausted quota may count more than it shows.</summary>
    private static long VisibleUse(GrantedRequest grant, Decision quota)
    {
        var isPayer = grant.Payer.Equals(quota.Rule!.Limit);
        var isStillCounted = grant.Payer switch
        {
            FixedWindowSpec { Calendar: not null } => true,
            FixedWindowSpec or SlidingLogSpec or TokenBucketSpec or GcraSpec => quota.At < grant.Decision.At + grant.Decision.ResetAfter,
            _ => false,
        };
        return isPayer && isStillCounted && quota.Remaining > 0 ? quota.Limit - quota.Remaining : 0;
    }

    /// <summary>The balance of a key, and its level under the plan of the refunded request.</summary>
    internal sealed record Levels(long Balance, Decision Quota);
}
