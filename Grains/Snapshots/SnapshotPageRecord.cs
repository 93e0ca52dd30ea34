namespace Throttle.Grains.Snapshots;

/// <summary>A piece of the bytes of a snapshot.</summary>
[GenerateSerializer]
[Alias("throttle.SnapshotPageRecord")]
internal sealed record SnapshotPageRecord
{
    /// <summary>The <see cref="SnapshotEntry.Hash"/>, because later snapshots use the same page numbers.</summary>
    [Id(0)]
    public string Hash { get; init; } = "";

    [Id(1)]
    public byte[] Bytes { get; init; } = [];
}
