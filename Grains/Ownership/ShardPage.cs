namespace Throttle.Grains.Ownership;

/// <summary>Some rows of a closed shard. Their silo keeps them until the page is acknowledged.</summary>
/// <param name="Id">The number that acknowledges the page.</param>
/// <param name="Items">The rows; none if the silo has no more.</param>
/// <param name="Seal">Null from version 0.3.0.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardPage")]
internal sealed record ShardPage([property: Id(0)] long Id, [property: Id(1)] ShardItem[] Items, [property: Id(2)] ShardSeal? Seal = null);
