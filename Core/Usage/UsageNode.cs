namespace Throttle.Core.Usage;

/// <summary>A node that counts decisions.</summary>
/// <param name="Name">The name of the node. In a cluster it changes with each restart.</param>
/// <param name="HasEnded">Whether the node is gone. Its counts are kept.</param>
public sealed record UsageNode(string Name, bool HasEnded);
