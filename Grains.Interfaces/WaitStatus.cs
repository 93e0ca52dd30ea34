using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The state of a wait.</summary>
[GenerateSerializer]
[Alias("throttle.WaitStatus")]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum WaitStatus
{
    /// <summary>The wait is over, and the reply has the answer.</summary>
    Answered = 0,

    /// <summary>The caller is still waiting, at most for the reply's delay. It must ask again with its ticket.</summary>
    Waiting = 1,

    /// <summary>The caller is in line for a lease, and nobody knows how long the wait is. It must ask again with its ticket.</summary>
    InLine = 2,

    /// <summary>The caller has ended the wait.</summary>
    Left = 3,

    /// <summary>
    /// The ticket is unknown, because the owner was lost. A caller that was told a delay keeps it. A caller in line must start again.
    /// </summary>
    Unknown = 4,
}
