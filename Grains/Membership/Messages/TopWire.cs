using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>The keys with the most decisions on one silo; see <see cref="TopReport"/>.</summary>
/// <param name="SinceTicks">The start of the counts, in ticks.</param>
/// <param name="Rules">The keys by rule.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.TopWire")]
internal sealed record TopWire([property: Id(0)] long SinceTicks, [property: Id(1)] TopKeysWire[] Rules)
{
    /// <summary>Converts a report to its wire form.</summary>
    public static TopWire From(TopReport report) => new(report.Since.UtcTicks, [.. report.Rules.Select(TopKeysWire.From)]);

    /// <summary>Converts the wire form back to a report.</summary>
    public TopReport ToReport() => new(Ticks.ToInstant(SinceTicks), [.. Rules.Select(rule => rule.ToKeys())]);
}
