
namespace Throttle.Grains.Membership;

/// <summary>The losses and goodbyes of other silos that one silo knows about.</summary>
/// <param name="LatestLossAge">The time since the latest loss, or null if there was none. It is an age, because the silos' clocks differ.</param>
/// <param name="Goodbyes">Silos whose end is no further loss: they handed over all buckets, or the age covers their death.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.LossReport")]
internal sealed record LossReport(
    [property: Id(0)] TimeSpan? LatestLossAge,
    [property: Id(1)] SiloAddress[] Goodbyes)
{
    /// <summary>
    /// Whether the silo uses shards. <see cref="LatestLossAge"/> is then zero, because a silo that does not must take all buckets for lost.
    /// Every report must say so: a joining silo of 0.4.0 would otherwise refuse to start.
    /// </summary>
    [Id(3)]
    public bool UsesShards { get; init; }

    /// <summary>The <see cref="LatestLossAge"/> for a silo that uses shards, too.</summary>
    [Id(4)]
    public TimeSpan? LossAgeWithShards { get; init; }

    [Id(5)]
    public MemoryPhase Phase { get; init; }

    /// <summary>The version of the members that the silo had seen in that phase.</summary>
    [Id(6)]
    public long? Members { get; init; }

    /// <summary>The instant in ticks until which a queue in memory may have records from the last stop.</summary>
    [Id(7)]
    public long QueuesStoredUntil { get; init; }

    public LossReport WithShards() => this with { LatestLossAge = TimeSpan.Zero, UsesShards = true, LossAgeWithShards = LatestLossAge };
}
