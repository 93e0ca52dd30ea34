using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Membership;

/// <summary>The rules that a silo declares.</summary>
/// <param name="Id">Their fingerprint; null if the silo declares none.</param>
/// <param name="Rules">The rules; null if the caller declares the same.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.DeclarationWire")]
internal sealed record DeclarationWire([property: Id(0)] string? Id, [property: Id(1)] RuleWire[]? Rules);
