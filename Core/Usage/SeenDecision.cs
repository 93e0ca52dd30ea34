namespace Throttle.Core.Usage;

/// <summary>One decision of one rule.</summary>
/// <param name="At">The instant of the decision in ticks.</param>
/// <param name="Rule">The rule's id.</param>
/// <param name="Key">The bucket's key.</param>
/// <param name="Outcome">The outcome.</param>
/// <param name="Permits">The permits asked for.</param>
/// <param name="Remaining">The permits left in the bucket afterwards; 0 if it could not be asked.</param>
/// <param name="RetryAfterTicks">The ticks until the same request would succeed; 0 if it was allowed or can never succeed.</param>
public readonly record struct SeenDecision(
    long At, string Rule, string Key, UsageOutcome Outcome, long Permits, long Remaining, long RetryAfterTicks);
