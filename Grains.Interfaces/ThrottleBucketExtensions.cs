using Throttle.Grains.Interfaces;

namespace Orleans;

/// <summary>The methods of Throttle's bucket grains, for callers that keep no copy of the rules. Throttle.Client adds more.</summary>
public static class ThrottleBucketExtensions
{
    /// <summary>Takes all of the permits or none, and answers at once.</summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<BucketReply> AcquireAsync(
        this IBucketGrain grain, long permits = 1, string? plan = null, CancellationToken cancellationToken = default) =>
        AcquireAsync(grain, permits, TimeSpan.Zero, plan, cancellationToken);

    /// <inheritdoc cref="AcquireAsync(IBucketGrain, long, string, CancellationToken)"/>
    public static ValueTask<BucketReply> AcquireAsync(this IBucketGrain grain, long permits, CancellationToken cancellationToken) =>
        AcquireAsync(grain, permits, TimeSpan.Zero, plan: null, cancellationToken);

    /// <summary>Reserves all of the permits or none, and answers at once. Use them after <see cref="BucketReply.Delay"/>.</summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="maxWait">The longest acceptable delay, or zero.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<BucketReply> AcquireAsync(
        this IBucketGrain grain, long permits, TimeSpan maxWait, string? plan = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.AcquireAsync(permits, maxWait, rulesVersion: 0, plan, cancellationToken);
    }

    /// <inheritdoc cref="IBucketGrain.AcquireEachAsync"/>
    public static ValueTask<BucketReply[]> AcquireEachAsync(
        this IBucketGrain grain, long[] permits, string? plan = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.AcquireEachAsync(permits, rulesVersion: 0, plan, cancellationToken);
    }

    /// <inheritdoc cref="ILeakyBucketGrain.CancelAsync"/>
    public static ValueTask<WorkReply> CancelAsync(this ILeakyBucketGrain grain, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.CancelAsync(id, rulesVersion: 0, cancellationToken);
    }

    /// <inheritdoc cref="ILeakyBucketGrain.InspectQueueAsync"/>
    public static ValueTask<QueueReply> InspectQueueAsync(this ILeakyBucketGrain grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.InspectQueueAsync(rulesVersion: 0, cancellationToken);
    }

    /// <inheritdoc cref="ILeakyBucketGrain.ListFailedAsync"/>
    public static ValueTask<QueueReply> ListFailedAsync(this ILeakyBucketGrain grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.ListFailedAsync(rulesVersion: 0, cancellationToken);
    }

    /// <inheritdoc cref="ILeakyBucketGrain.PutBackAsync"/>
    public static ValueTask<WorkReply> PutBackAsync(
        this ILeakyBucketGrain grain, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.PutBackAsync(id, rulesVersion: 0, cancellationToken);
    }

    /// <inheritdoc cref="ILeakyBucketGrain.RemoveFailedAsync"/>
    public static ValueTask<WorkReply> RemoveFailedAsync(
        this ILeakyBucketGrain grain, string id, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.RemoveFailedAsync(id, rulesVersion: 0, cancellationToken);
    }
}
