using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>The nodes of a throttle.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface INodes
{
    /// <summary>Asks all nodes for their state.</summary>
    /// <returns>The nodes, ordered by name, including those that did not answer.</returns>
    ValueTask<IReadOnlyList<NodeStatus>> GetAsync(CancellationToken cancellationToken = default);
}
