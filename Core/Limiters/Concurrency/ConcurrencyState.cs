using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a concurrency bucket: its leases, 32 bytes each.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct ConcurrencyState
{
    // A field instead of a property, because the ring is changed in place. Ordered by expiry.
    internal Ring<Lease> Leases;

    /// <summary>The permits of all leases together.</summary>
    internal long Held { get; set; }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }
}
