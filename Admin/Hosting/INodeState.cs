namespace Throttle.Server.Hosting;

/// <summary>
/// Tells whether a node can take requests, if this depends on other processes. A host without this service is ready as soon as it runs.
/// </summary>
public interface INodeState
{
    /// <summary>Null if the node is ready; otherwise the reason, as one sentence. Returns at once, and is safe for concurrent use.</summary>
    string? NotReady { get; }

    /// <summary>A problem that an operator must solve while the node still answers, as one sentence; null for none. Returns at once.</summary>
    string? Warning => null;

    /// <summary>The number of nodes that this one knows of, including itself. Returns at once.</summary>
    int NodeCount => 1;
}
