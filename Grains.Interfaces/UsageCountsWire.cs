using System.ComponentModel;
using Throttle.Core.Usage;

namespace Throttle.Grains.Interfaces;

/// <summary>The wire form of <see cref="UsageCounts"/>.</summary>
/// <param name="Allowed">The decisions that allowed a request.</param>
/// <param name="Refused">The decisions that refused a request.</param>
/// <param name="ShadowRefused">The decisions in which a shadow rule would have refused a request.</param>
/// <param name="Errors">The decisions without an answer.</param>
/// <param name="Permits">The permits granted.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.UsageCountsWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageCountsWire(
    [property: Id(0)] long Allowed,
    [property: Id(1)] long Refused,
    [property: Id(2)] long ShadowRefused,
    [property: Id(3)] long Errors,
    [property: Id(4)] long Permits)
{
    /// <summary>Converts counts to their wire form.</summary>
    public static UsageCountsWire From(in UsageCounts counts) =>
        new(counts.Allowed, counts.Refused, counts.ShadowRefused, counts.Errors, counts.Permits);

    /// <summary>Converts the wire form back to counts. Negative numbers, which no node sends, become 0.</summary>
    public UsageCounts ToCounts() => new(
        Math.Max(0, Allowed), Math.Max(0, Refused), Math.Max(0, ShadowRefused), Math.Max(0, Errors), Math.Max(0, Permits));
}
