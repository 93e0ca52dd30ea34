using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>
/// The counts of other regions for which one bucket was already charged. So it is never charged twice, however often and by whom it is
/// told. For one caller at a time. When a bucket moves, its counts move with it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HeardCounts
{
    /// <summary>The maximum number of counts. Beyond it, the one that was not updated for the longest time is forgotten.</summary>
    public const int MaxCounts = 256;

    private readonly List<(string Region, long Count, long Consumed, long Returned)> _heard = [];

    /// <summary>All counts. The one that was not updated for the longest time comes first.</summary>
    public IReadOnlyList<(string Region, long Count, long Consumed, long Returned)> All => _heard;

    /// <summary>Adds a count from a saved or moved bucket.</summary>
    public void Add(string region, long count, long consumed, long returned) => _heard.Add((region, count, consumed, returned));

    /// <summary>Receives a count.</summary>
    /// <param name="region">The region that has counted.</param>
    /// <param name="entry">The count, current or old.</param>
    /// <param name="hasFollowed">See <see cref="ConsumptionChange.ChargeOf"/>.</param>
    /// <param name="presumed">
    /// The permits that the bucket is missing only because its past is unknown. An unknown count is charged only for permits beyond them. 0
    /// for a bucket whose past is known.
    /// </param>
    /// <returns>The permits to charge to the bucket; negative to return some.</returns>
    public long Hear(string region, in RegionEntry entry, bool hasFollowed, long presumed)
    {
        var (count, given) = (entry.Count, region);
        var place = _heard.FindIndex(heard => heard.Count == count && string.Equals(heard.Region, given, StringComparison.Ordinal));
        if (place >= 0)
        {
            var known = _heard[place];
            _heard.RemoveAt(place);
            Add(region, count, Math.Max(known.Consumed, entry.Consumed), Math.Max(known.Returned, entry.Returned));
            return ConsumptionChange.ChargeOf(entry, (known.Consumed, known.Returned), hasFollowed);
        }

        if (_heard.Count == MaxCounts)
        {
            _heard.RemoveAt(0);
        }

        Add(region, entry.Count, entry.Consumed, entry.Returned);
        var charge = ConsumptionChange.ChargeOf(entry, null, hasFollowed);
        return hasFollowed || presumed == 0 ? charge : Math.Min(charge, Math.Max(0, entry.Outstanding - presumed));
    }
}
