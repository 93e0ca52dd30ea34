using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>One decision; see <see cref="SeenDecision"/>.</summary>
/// <param name="At">The instant of the decision in ticks.</param>
/// <param name="Rule">The rule's id.</param>
/// <param name="Key">The bucket's key.</param>
/// <param name="Outcome">The outcome.</param>
/// <param name="Permits">The permits asked for.</param>
/// <param name="Remaining">The permits left in the bucket.</param>
/// <param name="RetryAfterTicks">The ticks until the same request would succeed.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.DecisionWire")]
internal sealed record DecisionWire(
    [property: Id(0)] long At,
    [property: Id(1)] string Rule,
    [property: Id(2)] string Key,
    [property: Id(3)] int Outcome,
    [property: Id(4)] long Permits,
    [property: Id(5)] long Remaining,
    [property: Id(6)] long RetryAfterTicks)
{
    /// <summary>Converts a decision to its wire form.</summary>
    public static DecisionWire From(SeenDecision decision) => new(
        decision.At, decision.Rule, decision.Key, (int)decision.Outcome, decision.Permits, decision.Remaining, decision.RetryAfterTicks);

    /// <summary>Converts the wire form back to a decision.</summary>
    public SeenDecision ToDecision() => new(At, Rule, Key, (UsageOutcome)Outcome, Permits, Remaining, RetryAfterTicks);
}
