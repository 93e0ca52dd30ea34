namespace Throttle.Grains.Queues;

/// <summary>Names the cluster that drains the queues of a store; see <see cref="QueueClaim"/>.</summary>
[GenerateSerializer]
[Alias("throttle.QueueClaimRecord")]
internal sealed record QueueClaimRecord
{
    public const string StateName = "claim";
    public const string GrainType = "throttle-queue-claim";

    /// <summary>The id of the cluster; null after its last silo has stopped.</summary>
    [Id(0)]
    public string? Holder { get; init; }

    /// <summary>Whether another cluster waits for a sign of life.</summary>
    [Id(1)]
    public bool IsChallenged { get; init; }

    /// <summary>The number of changes of the holder, and of its signs of life.</summary>
    [Id(2)]
    public long Signs { get; init; }
}
