namespace Throttle.Grains.Snapshots;

/// <summary>The result of a look into the <see cref="SnapshotStore"/>.</summary>
/// <param name="Record">The record.</param>
/// <param name="Whole">The snapshots whose bytes are complete.</param>
/// <param name="Damaged">The number of other snapshots that this silo has claimed.</param>
internal sealed record FoundSnapshots(SnapshotRecord Record, List<SnapshotEntry> Whole, int Damaged = 0);
