using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The bucket of a rule with the algorithm <c>queue</c>. Waiting callers are served at the rule's rate. It also queues work, and passes
/// each item to the silo's <see cref="Core.Queues.IWorkProcessor"/> when it is due.
/// </summary>
/// <remarks>
/// <para>Work is stored before it is confirmed, unless the rule's durability is memory. It is delivered at least once, in order, and by
/// default one item at a time. Adding work with a known id has no effect, but a crash can cause a second delivery.</para>
/// <para>All calls about work can safely be repeated.</para>
/// </remarks>
[Alias("throttle.ILeakyBucketGrain")]
public interface ILeakyBucketGrain : IBucketGrain
{
    /// <summary>Adds work to the queue.</summary>
    /// <param name="work">The work.</param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when it knows none.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The work may still be added.</param>
    /// <exception cref="ArgumentException">The work is out of range.</exception>
    [Alias("Enqueue")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WorkReply> EnqueueAsync(WorkWire work, long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Removes an item from the queue. The items behind it move up.</summary>
    [Alias("Cancel")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WorkReply> CancelAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Returns the state of the queue.</summary>
    [Alias("InspectQueue")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<QueueReply> InspectQueueAsync(long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Lists at most the newest 100 dead letters, the oldest first. <see cref="Core.Queues.IWorkQueues"/> lists all.</summary>
    [Alias("ListFailed")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<QueueReply> ListFailedAsync(long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Moves a permanently failed item to the end of the queue.</summary>
    [Alias("PutBack")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WorkReply> PutBackAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Deletes a permanently failed item.</summary>
    [Alias("RemoveFailed")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WorkReply> RemoveFailedAsync(string id, long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>Restarts a queue after its silo was lost. Only silos call this.</summary>
    [Alias("Wake")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WorkReply> WakeAsync(long rulesVersion = 0, CancellationToken cancellationToken = default);
}
