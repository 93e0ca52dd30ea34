namespace Throttle.Tests.Simulation.Runtime;

/// <summary>How the silos keep idle buckets. Unless buckets stay activated, the cluster often begins with one silo.</summary>
internal enum SiloMode
{
    /// <summary>There are so few keys that their buckets stay activated.</summary>
    Awake,

    /// <summary>Idle buckets leave their activations, as among many keys.</summary>
    Sleeping,

    /// <summary>The same, and they answer without an activation.</summary>
    LongTail,
}
