namespace Throttle.Grains.Snapshots;

/// <summary>The snapshot of one silo.</summary>
/// <param name="Silo">The silo's address.</param>
/// <param name="Hash">The SHA-256 of the bytes of all pages.</param>
/// <param name="Pages">The number of pages.</param>
/// <param name="StoredAt">The instant of the stop, in ticks.</param>
/// <param name="RulesVersion">The latest version of the rules that a bucket in it has followed.</param>
[GenerateSerializer]
[Alias("throttle.SnapshotEntry")]
internal sealed record SnapshotEntry(
    [property: Id(0)] string Silo,
    [property: Id(1)] string Hash,
    [property: Id(2)] int Pages,
    [property: Id(3)] long StoredAt,
    [property: Id(4)] long RulesVersion)
{
    [Id(5)]
    public int FirstPage { get; init; }

    /// <summary>Whether all pages are written, and no silo has taken them yet.</summary>
    [Id(6)]
    public bool IsValid { get; init; }

    /// <summary>Whether queues in memory have records of their own.</summary>
    [Id(7)]
    public bool HasQueues { get; init; }

    public IEnumerable<int> ListPages() => Enumerable.Range(FirstPage, Pages);

    public bool IsSameAs(SnapshotEntry other) => Silo == other.Silo && StoredAt == other.StoredAt && Hash == other.Hash;
}
