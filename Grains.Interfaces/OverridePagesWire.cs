using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>Pages of the overrides that have changed. If there are many, further ones follow when the caller asks again.</summary>
/// <param name="Version">The latest version of the overrides.</param>
/// <param name="Pages">The pages, ordered by version.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.OverridePagesWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OverridePagesWire([property: Id(0)] long Version, [property: Id(1)] OverridePageWire[] Pages);
