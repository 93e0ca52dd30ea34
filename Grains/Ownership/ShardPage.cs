namespace Throttle.Grains.Ownership;

/// <summary>Some rows of a closed shard. Their silo keeps them until the page is acknowledged.</summary>
/// <param name="Id">The number that acknowledges the page; 0 if the silo has nothing more.</param>
/// <param name="Items">The rows; none if the shard is empty.</param>
/// <param name="Seal">Null if the page's silo has received none.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardPage")]
internal sealed record ShardPage([property: Id(0)] long Id, [property: Id(1)] ShardItem[] Items, [property: Id(2)] ShardSeal? Seal = null)
{
    /// <summary>The acknowledgement before the first page.</summary>
    public const long None = -1;
}
