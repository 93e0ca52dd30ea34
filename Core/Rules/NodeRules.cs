using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The rules that one node uses.</summary>
/// <param name="Node">The name of the node. It is unique in its cluster, and changes with each restart.</param>
/// <param name="Version">The version of its rules, or null when the node did not answer.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeRules(string Node, long? Version);
