using Throttle.Core.Failures;

namespace Throttle.Grains.Outages;

/// <summary>A lasting fault of this silo that other hosts do not have.</summary>
/// <param name="Reason">The reason for callers.</param>
/// <param name="Sentence">The fault without addresses, because anybody may read the health.</param>
internal sealed record SiloFault(FailureReason Reason, string Sentence)
{
    public static SiloFault OfStore { get; } = new(FailureReason.Storage, "The store fails for this silo, but works for others.");

    public static SiloFault OfLinks { get; } =
        new(FailureReason.OwnerUnreachable, "This silo cannot reach a silo that others can reach.");
}
