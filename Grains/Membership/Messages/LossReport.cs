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
    /// <summary>The sleeping buckets that the silo must still wake before another one may take grains; see <see cref="SoleHost"/>.</summary>
    [Id(2)]
    public long Claims { get; init; }
}
