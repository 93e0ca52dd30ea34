using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a sliding-log bucket: each instant in the window with the permits taken then, 16 bytes each.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct SlidingLogState
{
    // A field instead of a property, because the ring is changed in place.
    internal Ring<LogEntry> Entries;

    /// <summary>The permits of all entries together.</summary>
    internal long Total { get; set; }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }
}
