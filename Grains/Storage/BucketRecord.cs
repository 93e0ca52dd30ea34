using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Storage;

/// <summary>A bucket in storage.</summary>
[GenerateSerializer]
[Alias("throttle.BucketRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BucketRecord : IKeyedRecord
{
    /// <summary>The algorithm and the limits that the state belongs to.</summary>
    [Id(0)]
    public LimitWire? Limit { get; set; }

    /// <summary>The limiter's state.</summary>
    [Id(1)]
    public byte[]? State { get; set; }

    /// <summary>The counts of other regions that the state includes; null for none.</summary>
    [Id(2)]
    public HeardCountWire[]? Heard { get; set; }

    /// <summary>The version of the rules that applied to the state.</summary>
    [Id(3)]
    public long RulesVersion { get; set; }

    /// <summary>The instant of the write in ticks, by the writer's time.</summary>
    [Id(4)]
    public long WrittenAt { get; set; }

    /// <summary>The whole state, if version 0.2.0 has put only the part for 0.1.0 into <see cref="State"/>; otherwise null.</summary>
    [Id(5)]
    public byte[]? WholeState { get; set; }

    /// <summary>The pages with the bucket's earlier ids, the oldest first, as pairs of a first number and a count; null for none.</summary>
    [Id(6)]
    public long[]? Pages { get; set; }

    /// <summary>The pages that are no longer needed and may still exist, in the same form; null for none.</summary>
    [Id(7)]
    public long[]? DroppedPages { get; set; }

    /// <summary>A number that identifies the activation that wrote the record.</summary>
    [Id(8)]
    public long Writer { get; set; }

    /// <summary>A number that grows with each write of the record.</summary>
    [Id(9)]
    public long Sequence { get; set; }

    /// <summary>The key of the grain, if the storage provider might not keep it as it is; otherwise null.</summary>
    [Id(10)]
    public string? GrainKey { get; set; }

    /// <summary>The plan of the last caller; empty for the default, and null if it is unknown. After an edit, <see cref="Limit"/> no longer tells it.</summary>
    [Id(11)]
    public string? Plan { get; set; }

    /// <summary>The instant in ticks before which all starts and ends of overrides have applied; 0 before version 0.4.0.</summary>
    [Id(12)]
    public long OverridesBefore { get; set; }

    /// <summary>The instants of a quota's use, apart from <see cref="State"/> so that version 0.3.0 can read that; null for none.</summary>
    [Id(13)]
    public byte[]? Use { get; set; }

    /// <summary>
    /// The instants that waiting callers have booked; null for none. <see cref="State"/> counts their permits, so that version 0.4.0, which
    /// ignores this field, loses none.
    /// </summary>
    [Id(14)]
    public byte[]? Booked { get; set; }

    /// <summary>The bytes from which to restore the bucket; null if the record has none.</summary>
    internal byte[]? Packed => (WholeState ?? State) is { } state ? BucketFormat.Pack(state, Use, Booked) : null;

    internal Followed Followed => new(RulesVersion, OverridesBefore > 0 ? OverridesBefore - 1 : WrittenAt);
}
