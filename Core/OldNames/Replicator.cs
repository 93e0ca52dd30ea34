using System.ComponentModel;
using Throttle.Core.Regions;

namespace Throttle.Core.Replication;

/// <summary>The name of <see cref="RegionCounts"/> before version 0.1.0.</summary>
[Obsolete("Use RegionCounts."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Replicator(string region, long incarnation) : RegionCounts(region, incarnation);
