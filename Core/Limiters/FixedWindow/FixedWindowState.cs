using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a fixed-window bucket, 32 bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct FixedWindowState
{
    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }

    /// <summary>The start of the window that is being filled. It is in the future when permits are reserved ahead.</summary>
    internal long Start { get; set; }

    /// <summary>The permits taken in that window.</summary>
    internal long Used { get; set; }

    /// <summary>
    /// The permits taken in the window before it. They only matter while <see cref="Start"/> is in the future, for returning reservations.
    /// </summary>
    internal long UsedBefore { get; set; }
}
