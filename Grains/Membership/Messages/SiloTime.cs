namespace Throttle.Grains.Membership;

/// <summary>The time on a silo, read at one moment.</summary>
/// <param name="NowTicks">The instant by which the silo's buckets work, in ticks.</param>
/// <param name="WallClockTicks">The instant that the machine's clock shows, in ticks.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.SiloTime")]
internal sealed record SiloTime(
    [property: Id(0)] long NowTicks,
    [property: Id(1)] long WallClockTicks);
