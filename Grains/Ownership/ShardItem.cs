using Throttle.Grains.Storage;

namespace Throttle.Grains.Ownership;

/// <summary>The row of one key on its way to another silo.</summary>
/// <param name="Owner">The first part of the grain's key.</param>
/// <param name="Key">The client key.</param>
/// <param name="Bucket">The state; null for a <see cref="StoredRow"/>.</param>
/// <param name="Remaining">The permits that were left.</param>
/// <param name="EndsAt">The instant in ticks from which the row is not needed, or must be woken.</param>
/// <param name="NeedsGrain">Whether it must then be woken.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ShardItem")]
internal sealed record ShardItem(
    [property: Id(0)] string Owner,
    [property: Id(1)] string Key,
    [property: Id(2)] MovedBucket? Bucket,
    [property: Id(3)] long Remaining,
    [property: Id(4)] long EndsAt,
    [property: Id(5)] bool NeedsGrain)
{
    /// <summary>The memory of an item, without its key and its state.</summary>
    public const int BytesWithoutData = 500;
}
