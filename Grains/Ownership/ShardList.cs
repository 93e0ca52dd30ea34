namespace Throttle.Grains.Ownership;

/// <summary>The numbers of the shards that one silo has, in order.</summary>
/// <param name="Served">The shards that are open or opening there.</param>
/// <param name="Held">The shards of which the next opening needs something from it; all while it may restore a snapshot.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardList")]
internal sealed record ShardList([property: Id(0)] int[] Served, [property: Id(1)] int[] Held)
{
    public bool Serves(int shard) => Array.BinarySearch(Served, shard) >= 0;

    public bool Has(int shard) => Serves(shard) || Array.BinarySearch(Held, shard) >= 0;
}
