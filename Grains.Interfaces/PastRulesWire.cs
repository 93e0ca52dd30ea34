using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The rules of one version.</summary>
/// <param name="Version">The version.</param>
/// <param name="Rules">Its rules, in order.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.PastRulesWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PastRulesWire([property: Id(0)] RuleVersionWire Version, [property: Id(1)] RuleWire[] Rules);
