namespace Throttle.Grains.Ownership;

/// <summary>Describes a shard as it was when it closed. The next silo can tell from it whether the shard has arrived whole.</summary>
/// <param name="Rows">The number of its rows.</param>
/// <param name="LostAt">See <see cref="Shard.LostAt"/>.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardSeal")]
internal sealed record ShardSeal([property: Id(0)] int Rows, [property: Id(1)] long LostAt);
