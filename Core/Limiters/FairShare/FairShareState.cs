using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a shared budget: its level, and the members that have asked lately.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public record struct FairShareState
{
    /// <summary>The level of the whole budget.</summary>
    internal TokenBucketState Budget { get; set; }

    /// <summary>The active members; null if there are none. Never changed in place.</summary>
    internal ShareMember[]? Members { get; set; }
}
