namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A silo that no other one answered at its start, so that it took the time from its machine.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="Ahead">How far its clock may be ahead of the cluster's earlier time, in ticks.</param>
/// <param name="Silent">The silos that ran but could not answer, until they have heard its time.</param>
/// <param name="Instants">The instants at which buckets got the new time: at the start, and when a silent silo first heard it or was declared dead.</param>
internal sealed record ColdStart(Silo Silo, long Ahead, List<Silo> Silent, List<long> Instants);
