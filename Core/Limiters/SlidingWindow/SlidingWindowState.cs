using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a sliding-window bucket, 40 bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct SlidingWindowState
{
    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }

    /// <summary>The start of the window that is being filled. It is in the future when permits are reserved ahead.</summary>
    internal long Start { get; set; }

    /// <summary>The permits taken in the window before it.</summary>
    internal long Previous { get; set; }

    /// <summary>
    /// The permits taken two windows before it. They only matter while <see cref="Start"/> is in the future, for returning reservations.
    /// </summary>
    internal long BeforePrevious { get; set; }

    /// <summary>The permits taken in the window that is being filled.</summary>
    internal long Current { get; set; }
}
