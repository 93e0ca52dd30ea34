using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>The permits that a region has granted, in pages for its peers. Safe from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRegionLog
{
    /// <summary>The name of this region.</summary>
    string Region { get; }

    /// <summary>Identifies this run of the log.</summary>
    long Incarnation { get; }

    /// <summary>The version of the latest change. Peers with an older version need more pages.</summary>
    long Version { get; }

    /// <summary>The number of counts in the log.</summary>
    int OwnCount { get; }

    /// <summary>
    /// Called after a change, on the thread that counts it, so it must not block. It is called at most once for each count until a page is
    /// read.
    /// </summary>
    Action? Changed { get; set; }

    /// <summary>Returns the next page for a peer that has everything up to a version of this run.</summary>
    /// <param name="after">That version; 0 for a new peer.</param>
    /// <param name="maxEntries">The maximum number of entries, 1 to <see cref="RegionLimits.MaxEntries"/>.</param>
    /// <param name="maxKeyLength">The maximum length of all keys together, in characters. A page has at least one entry anyway.</param>
    RegionPage ReadPage(long after, int maxEntries = RegionLimits.MaxEntries, int maxKeyLength = int.MaxValue);

    /// <summary>Forgets the counts of buckets that are fresh again. Call it regularly, for example once a minute.</summary>
    void Sweep();
}
