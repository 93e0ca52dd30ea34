using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>Another region to which a node reports its grants.</summary>
/// <param name="Name">The host and port of the region's address.</param>
/// <param name="Behind">The number of changes that the region does not know yet.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerStatus(string Name, long Behind);
