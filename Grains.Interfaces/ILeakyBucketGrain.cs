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
/// <para>Get the grain with <c>GetLeakyBucket(rule, key)</c> of the package and namespace <c>Throttle.Client</c>.
/// Applications call these extension methods:</para>
/// <list type="table">
/// <listheader><term>Call</term><description>Effect</description></listheader>
/// <item><term>EnqueueAsync</term><description>Queues an item of work under its id.</description></item>
/// <item><term>CancelAsync</term><description>Removes an item that is still waiting.</description></item>
/// <item><term>InspectQueueAsync</term><description>Reads the state of the queue.</description></item>
/// <item><term>ListFailedAsync</term><description>Lists dead letters.</description></item>
/// <item><term>PutBackAsync</term><description>Queues a dead letter again.</description></item>
/// <item><term>RemoveFailedAsync</term><description>Deletes a dead letter.</description></item>
/// <item><term>AcquireAsync</term><description>Takes all of the permits or none, and answers at once.</description></item>
/// <item><term>AcquireEachAsync</term><description>Answers several independent requests in order.</description></item>
/// <item><term>ReserveAsync</term><description>Takes permits, and answers at once with the delay before their use.</description></item>
/// <item><term>WaitForPermitsAsync</term><description>Takes permits, and completes when the caller may use them.</description></item>
/// <item><term>LeaseAsync</term><description>Takes permits, and keeps those of a concurrency limit until disposal.</description></item>
/// <item><term>ReturnAsync</term><description>Gives the permits of a reply back.</description></item>
/// <item><term>ResetAsync</term><description>Makes the bucket like a new one.</description></item>
/// <item><term>RunAsync</term><description>Runs an operation on the bucket.</description></item>
/// </list>
/// </remarks>
/// <example>
/// Here, <c>grains</c> is an <see cref="IGrainFactory"/>. The example of <see cref="IRuleGrain"/> sets the rule.
/// Import <c>Throttle.Client</c> and <c>Throttle.Grains.Interfaces</c>.
/// <code>
/// var queue = grains.GetLeakyBucket("mail", "ada");
/// var mail = await queue.EnqueueAsync("order-17", "Thanks for your order");
/// var isQueued = mail.Outcome == WorkOutcome.Queued;
/// </code>
/// </example>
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
