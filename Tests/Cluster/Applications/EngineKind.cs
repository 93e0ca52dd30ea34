namespace Throttle.Tests.Cluster.Applications;

/// <summary>The registrations that give an application its throttle.</summary>
public enum EngineKind
{
    Local,
    Remote,
    OrleansClient,
    OwnSilo,

    /// <summary>A silo with only <c>AddThrottleClient</c>. Another silo of its cluster has the buckets.</summary>
    SiloWithoutGrains,
}
