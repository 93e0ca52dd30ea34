using System.ComponentModel;
using Throttle.Grains.Interfaces;

namespace Orleans;

/// <summary>The methods of Throttle's bucket grains, for callers that keep no copy of the rules. Throttle.Client adds more.</summary>
/// <remarks>
/// <para>A direct call asks one bucket, once. It respects overrides, plans and lockouts, and counts in usage and metrics.
/// It ignores the rule's mode, percent, cost and overflow. <c>DecideAsync</c> of Throttle.Client applies them.</para>
/// <para>It does not retry or fail open. If the bucket cannot answer, the reply is a refusal with a <see cref="BucketReply.Status"/>, or
/// Orleans throws. That can happen even while a silo stops cleanly.</para>
/// <para>Without a plan, the bucket keeps its current limit. A <c>block</c> or <c>unlimited</c> plan applies only to the calls that name
/// it.</para>
/// </remarks>
public static class ThrottleBucketExtensions
{
    /// <summary>Takes all of the permits or none, and answers at once. Unlike <c>DecideAsync</c>, it asks the bucket alone.</summary>
    /// <inheritdoc cref="ThrottleBucketExtensions" path="/remarks"/>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<BucketReply> AcquireAsync(
        this IBucketGrain grain, long permits = 1, string? plan = null, CancellationToken cancellationToken = default) =>
        ReserveAsync(grain, permits, TimeSpan.Zero, plan, cancellationToken);

    /// <inheritdoc cref="AcquireAsync(IBucketGrain, long, string, CancellationToken)"/>
    public static ValueTask<BucketReply> AcquireAsync(this IBucketGrain grain, long permits, CancellationToken cancellationToken) =>
        ReserveAsync(grain, permits, TimeSpan.Zero, plan: null, cancellationToken);

    /// <summary>Reserves all of the permits or none, and answers at once. Use them after <see cref="BucketReply.Delay"/>.</summary>
    /// <inheritdoc cref="ThrottleBucketExtensions" path="/remarks"/>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="maxWait">The longest acceptable delay, or zero.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<BucketReply> ReserveAsync(
        this IBucketGrain grain, long permits, TimeSpan maxWait, string? plan = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.AcquireAsync(permits, maxWait, rulesVersion: 0, plan, cancellationToken);
    }

    /// <inheritdoc cref="ReserveAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<BucketReply> AcquireAsync(
        this IBucketGrain grain, long permits, TimeSpan maxWait, string? plan = null, CancellationToken cancellationToken = default) =>
        ReserveAsync(grain, permits, maxWait, plan, cancellationToken);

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
