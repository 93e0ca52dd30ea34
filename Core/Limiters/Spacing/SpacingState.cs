using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a spacing bucket: the latest calls, the reserved slots, and the latest started call.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct SpacingState
{
    /// <summary>The value of an instant when there was no call.</summary>
    internal const long None = -1;

    // A field instead of a property, because the ring is changed in place.
    internal Ring<SpacingSlot> Slots;

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }

    /// <summary>The latest slot that is due, in ticks, or <see cref="None"/>.</summary>
    internal long LastRun { get; set; }

    /// <summary>The instant that the caller of <see cref="LastRun"/> was told. It differs only if the slot has moved.</summary>
    internal long LastTold { get; set; }

    /// <summary>The slot before <see cref="LastRun"/>; equal to it when it is no longer known.</summary>
    internal long PriorRun { get; set; }

    /// <summary>The latest started call, identified by the instant that its caller was told, or <see cref="None"/>.</summary>
    internal long Started { get; set; }

    /// <summary>When that call was started. After its caller has reported, the latest instant at which it ran.</summary>
    internal long StartedAt { get; set; }

    /// <summary>The latest instant at which that call ran or may still run.</summary>
    internal long StartedBy { get; set; }

    /// <summary>The same for the call started before it. If the latest start is repeated, it is spaced from this one.</summary>
    internal long StartedBefore { get; set; }
}
