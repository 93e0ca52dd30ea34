using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>Creates pages from a log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RegionPages
{
    /// <summary>Creates a page; see <see cref="IRegionLog.ReadPage"/>.</summary>
    /// <param name="counts">The log.</param>
    /// <param name="name">The region, and its run.</param>
    /// <param name="after">The version that the receiver has.</param>
    /// <param name="most">The maximum number of entries, and the maximum length of their keys.</param>
    /// <param name="outstanding">Returns the permits that the bucket of a count is missing.</param>
    public static RegionPage Read(
        OwnCounts counts, (string Region, long Incarnation) name, long after, (int Entries, int KeyLength) most, Func<RegionEntry, long> outstanding)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        ArgumentOutOfRangeException.ThrowIfLessThan(most.Entries, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(most.Entries, RegionLimits.MaxEntries);
        var entries = new List<RegionEntry>();
        var length = 0L;
        var (through, isLast) = counts.Read(after, entry =>
        {
            length += entry.Key.Length;
            if (entries.Count == most.Entries || (entries.Count > 0 && length > most.KeyLength))
            {
                return false;
            }

            entries.Add(entry);
            return true;
        });

        // Outside of the log's lock, and after the counts: a bucket may be missing more than was counted, but never less.
        for (var i = 0; i < entries.Count; i++)
        {
            entries[i] = entries[i] with { Outstanding = outstanding(entries[i]) };
        }

        return new(name.Region, name.Incarnation, after, through, isLast, entries);
    }
}
