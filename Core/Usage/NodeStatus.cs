using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>A node of a throttle.</summary>
/// <param name="Name">The node's name, as in <see cref="UsageNode"/>.</param>
/// <param name="Address">The address at which other nodes or clients reach the node.</param>
/// <param name="Status"><c>active</c>, <c>joining</c>, <c>stopping</c>, or <c>silent</c> for an active node that did not answer in time.</param>
/// <param name="Details">What the node told; null if it did not answer.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeStatus(string Name, string Address, string Status, NodeDetails? Details);
