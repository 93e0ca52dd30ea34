using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of an adaptive leaky bucket: its level and its factor at an instant.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct AdaptiveState
{
    /// <summary>The units in the bucket at <see cref="At"/>.</summary>
    internal Int128 Level { get; set; }

    /// <summary>The factor of the leak at <see cref="At"/>.</summary>
    internal Factor Factor { get; set; }

    /// <summary>
    /// The instant of the level and the factor, in ticks. When permits are reserved, it is the latest reservation's instant, after
    /// <see cref="Last"/>.
    /// </summary>
    internal long At { get; set; }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }
}
