using System.ComponentModel;

namespace Throttle.Core.Buckets.Ops;

/// <summary>A lease that somebody holds. It lacks the lease's id, with which anybody could end the lease.</summary>
/// <param name="Permits">The permits of the lease.</param>
/// <param name="EndsAt">The instant at which the lease ends if it is not renewed, in ticks.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct HeldLease(long Permits, long EndsAt);
