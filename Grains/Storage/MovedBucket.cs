using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Storage;

/// <summary>The serialized form of a bucket between two owners.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.MovedBucket")]
internal sealed record MovedBucket
{
    /// <summary>The algorithm and the limits that the state belongs to.</summary>
    [Id(0)]
    public required LimitWire Limit { get; init; }

    /// <summary>The limiter's exact state.</summary>
    [Id(1)]
    public required byte[] State { get; init; }

    /// <summary>The time until the bucket is full again.</summary>
    [Id(2)]
    public long ResetAfterTicks { get; init; }

    /// <summary>Whether storage keeps the bucket, too. If so, <see cref="Etag"/> and <see cref="HasRecord"/> describe its record.</summary>
    [Id(3)]
    public bool IsPersisted { get; init; }

    /// <summary>The version tag of the record in storage.</summary>
    [Id(4)]
    public string? Etag { get; init; }

    /// <summary>Whether storage has a record.</summary>
    [Id(5)]
    public bool HasRecord { get; init; }

    /// <summary>The counts of other regions that the state includes; null for none.</summary>
    [Id(6)]
    public HeardCountWire[]? Heard { get; init; }

    /// <summary>The bucket's own count of granted permits, for other regions; null for none.</summary>
    [Id(7)]
    public HeardCountWire? Own { get; init; }

    /// <summary>Whether the bucket may have granted more permits than its state shows.</summary>
    [Id(8)]
    public bool IsPresumed { get; init; }

    /// <summary>The version of the rules that applied to the state.</summary>
    [Id(9)]
    public long RulesVersion { get; init; }

    /// <summary>Whether the record covers all permits that the bucket has granted. It may not if storage is slow or fails.</summary>
    [Id(10)]
    public bool IsStored { get; init; }

    /// <inheritdoc cref="BucketRecord.WholeState"/>
    [Id(11)]
    public byte[]? WholeState { get; init; }

    /// <summary>All pages of ids that storage may hold; see <see cref="BucketRecord.Pages"/>. The state has their ids, too.</summary>
    [Id(12)]
    public long[]? Pages { get; init; }

    /// <summary>The <see cref="BucketRecord.Sequence"/> of the last write.</summary>
    [Id(13)]
    public long Sequence { get; init; }

    /// <summary>The instant of the last write, in ticks.</summary>
    [Id(14)]
    public long WrittenAt { get; init; }

    /// <summary>The value that chose the last caller's limit, such as its plan; null if it is unknown.</summary>
    [Id(15)]
    public string? Caller { get; init; }

    /// <summary>The instant of the loss behind <see cref="IsPresumed"/>, in ticks; 0 from version 0.3.0.</summary>
    [Id(16)]
    public long PresumedAt { get; init; }

    /// <summary>See <see cref="Core.Buckets.Followed.OverridesAt"/>; null from version 0.3.0.</summary>
    [Id(17)]
    public long? OverridesAt { get; init; }

    /// <inheritdoc cref="BucketRecord.Use"/>
    [Id(18)]
    public byte[]? Use { get; init; }

    /// <summary>See <see cref="Core.Buckets.Bucket.SavePrefetched"/>. Version 0.4.0 neither sends nor reads it.</summary>
    [Id(19)]
    public byte[]? Prefetched { get; init; }

    /// <inheritdoc cref="BucketRecord.Booked"/>
    [Id(20)]
    public byte[]? Booked { get; init; }

    /// <summary>Whether the record alone would give the next owner all that it needs.</summary>
    internal bool IsReplaceable => IsPersisted && IsStored && Own is null;

    /// <summary>About the bytes that this object takes.</summary>
    internal int Size => 200 + State.Length + (WholeState?.Length ?? 0) + (Prefetched?.Length ?? 0) + (Booked?.Length ?? 0);
}
