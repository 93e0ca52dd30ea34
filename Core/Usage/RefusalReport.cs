namespace Throttle.Core.Usage;

/// <summary>The refusals of one second: decisions with any outcome except <see cref="UsageOutcome.Allowed"/>.</summary>
/// <param name="Refusals">Some of the refusals, the oldest first.</param>
/// <param name="Dropped">The number of refusals that were left out because there were too many.</param>
public sealed record RefusalReport(IReadOnlyList<SeenDecision> Refusals, long Dropped)
{
    /// <summary>The most refusals in a report.</summary>
    public const int MaxRefusals = 100;
}
