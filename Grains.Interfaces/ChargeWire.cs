using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The permits that another region has granted from a bucket, sent to the bucket's owner.</summary>
/// <param name="Region">The region that has counted.</param>
/// <param name="Count">Identifies the count.</param>
/// <param name="Consumed">The permits granted since the count started.</param>
/// <param name="Returned">The permits returned since the count started.</param>
/// <param name="Outstanding">The permits that the region's own bucket is missing.</param>
/// <param name="HasFollowed">
/// Whether the count was followed from its start, so that all of it is new to an owner that does not know it.
/// </param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ChargeWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChargeWire(
    [property: Id(0)] string Region,
    [property: Id(1)] long Count,
    [property: Id(2)] long Consumed,
    [property: Id(3)] long Returned,
    [property: Id(4)] long Outstanding,
    [property: Id(5)] bool HasFollowed)
{
    /// <summary>Merges this charge with a later one of the same count.</summary>
    public ChargeWire And(ChargeWire later)
    {
        ArgumentNullException.ThrowIfNull(later);
        return later with
        {
            Consumed = Math.Max(Consumed, later.Consumed),
            Returned = Math.Max(Returned, later.Returned),
            HasFollowed = HasFollowed || later.HasFollowed,
        };
    }
}
