using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a bucket with several bandwidths.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct MultiTokenBucketState
{
    /// <summary>The units of each bandwidth at <see cref="Last"/>. This state owns the array.</summary>
    internal Int128[] Levels { get; set; }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }
}
