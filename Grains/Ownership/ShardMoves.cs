namespace Throttle.Grains.Ownership;

/// <summary>Tells which buckets a search of one silo may have missed.</summary>
/// <param name="Latest">The number of the silo's latest move.</param>
/// <param name="Shards">The shards whose buckets have changed their place since the move that the caller has named.</param>
/// <param name="Members">The silo's version of the members. It includes every silo that has taken buckets from it.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardMoves")]
internal sealed record ShardMoves([property: Id(0)] long Latest, [property: Id(1)] int[] Shards, [property: Id(2)] long Members);
