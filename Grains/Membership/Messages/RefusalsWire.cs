using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>The refusals of one second on one silo; see <see cref="RefusalReport"/>.</summary>
/// <param name="Refusals">Some of the refusals.</param>
/// <param name="Dropped">The number of those that were left out.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RefusalsWire")]
internal sealed record RefusalsWire([property: Id(0)] DecisionWire[] Refusals, [property: Id(1)] long Dropped)
{
    /// <summary>Converts a report to its wire form.</summary>
    public static RefusalsWire From(RefusalReport report) => new([.. report.Refusals.Select(DecisionWire.From)], report.Dropped);

    /// <summary>Converts the wire form back to a report.</summary>
    public RefusalReport ToReport() => new([.. Refusals.Select(refusal => refusal.ToDecision())], Dropped);
}
