namespace Throttle.Testing.Book.Laws;

/// <summary>A way in which buckets leave memory or storage. The in-process engine sweeps its memory for each of them.</summary>
public enum Eviction
{
    /// <summary>The timers of idle buckets run several times, and expired records are deleted.</summary>
    Sweep,

    /// <summary>One server stops cleanly, and another starts.</summary>
    Restart,

    /// <summary>All servers stop cleanly, expired records are deleted, and new servers start.</summary>
    FullRestart,
}
