using Throttle.Core.Limiters;

namespace Throttle.Core.Prefetching;

/// <summary>A recent answer of a bucket, from which this process derives its own answers.</summary>
/// <param name="Decision">The bucket's answer.</param>
/// <param name="SentAt">The instant at which the bucket was asked, in ticks of this process.</param>
internal readonly record struct RecentAnswer(LimiterDecision Decision, long SentAt)
{
    /// <summary>Creates the answer to a call that gets prefetched permits.</summary>
    /// <param name="permits">The permits of the call.</param>
    /// <param name="left">The prefetched permits that are left, and that nobody else can take.</param>
    /// <param name="now">The current time in ticks.</param>
    public LimiterDecision Allow(long permits, long left, long now)
    {
        var elapsed = now - SentAt;
        return LimiterDecision.Allowed(
            Decision.Limit,
            Math.Min(Decision.Limit, Decision.Remaining + left),
            delayTicks: 0,
            Math.Max(1, Decision.ResetAfterTicks - elapsed),
            new Grant(permits, Decision.Grant.ValidAt + elapsed));
    }

    /// <summary>Repeats a refusal.</summary>
    /// <param name="until">The instant at which this process will ask the bucket again.</param>
    /// <param name="now">The current time in ticks, before <paramref name="until"/>.</param>
    public LimiterDecision Refuse(long until, long now)
    {
        var elapsed = now - SentAt;
        var retryAfter = Math.Max(until - now, Decision.RetryAfterTicks - elapsed);
        var resetAfter = Math.Max(retryAfter, Decision.ResetAfterTicks - elapsed);
        return LimiterDecision.Refused(Decision.Limit, Decision.Remaining, retryAfter, resetAfter) with { IsPaused = Decision.IsPaused };
    }
}
