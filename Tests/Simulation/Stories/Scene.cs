namespace Throttle.Tests.Simulation.Stories;

/// <summary>Written stories of events that random ones hardly ever combine.</summary>
internal enum Scene
{
    /// <summary>A silo with a slow clock restores the snapshot, while one with the cluster's time is still joining.</summary>
    SlowClockRestores,

    /// <summary>A machine and its clock freeze for too short a time to be declared dead. It gets calls as it wakes.</summary>
    FrozenOwner,

    /// <summary>A paused silo is declared dead. It then finds batches whose callers have long given up.</summary>
    PausedGateway,

    /// <summary>The last silo crashes. Its machine and that of the next silo are both behind the cluster's time.</summary>
    SlowClockCrashes,

    /// <summary>The last silo crashes on a machine that is ahead of the cluster's time. The next clock is right.</summary>
    FastClockCrashes,

    /// <summary>A window begins between the last heartbeat and the crash. The silo starts again by the same slow clock.</summary>
    WindowAfterHeartbeat,

    /// <summary>The same, but the crashed machine's clock was right, and only the next one is slow.</summary>
    SlowClockAfterCrash,
}
