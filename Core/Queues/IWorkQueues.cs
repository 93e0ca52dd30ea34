using System.Runtime.CompilerServices;

namespace Throttle.Core.Queues;

/// <summary>
/// The work queues of rules with the algorithm <c>queue</c>. They are in this process, or in a cluster, where each queue is a grain.
/// </summary>
/// <remarks>
/// A rule and a key identify a queue; see <see cref="BucketKey"/>. Each delivery takes one permit from the rule's bucket with that key.
/// Calls through <see cref="IThrottle"/> take permits from the same bucket.
/// </remarks>
/// <exception cref="WorkQueueException">The rule does not exist, is not a queue, is off, or has no processor.</exception>
/// <exception cref="ArgumentException">The work or an id is out of range.</exception>
public interface IWorkQueues
{
    /// <summary>Adds work to a queue. After all earlier work of that queue, it is delivered at least once, or becomes a dead letter.</summary>
    ValueTask<WorkAnswer> EnqueueAsync(string ruleId, string key, Work work, CancellationToken cancellationToken = default);

    /// <summary>Shows the state of a queue. An unused queue is empty.</summary>
    ValueTask<WorkStatus> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default);

    /// <summary>Removes one item from the queue. The items behind it move up.</summary>
    ValueTask<WorkEdit> CancelAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default);

    /// <summary>Lists the dead letters of all keys of a rule: the keys in the order of their UTF-16 units, and the oldest item of a key first.</summary>
    /// <param name="ruleId">The id of the rule.</param>
    /// <param name="afterKey">Only keys after this one are listed; null begins with the first key.</param>
    /// <param name="cancellationToken">Ends the list.</param>
    /// <exception cref="NotSupportedException">An implementation from outside of Throttle lacks this method.</exception>
    IAsyncEnumerable<DeadLetter> ListDeadLettersAsync(string ruleId, string? afterKey = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot list the dead letters of a whole rule.");

    /// <summary>Lists the dead letters of one key, the oldest first: the items that have failed permanently or have expired.</summary>
    ValueTask<IReadOnlyList<WorkItem>> ListFailedAsync(string ruleId, string key, CancellationToken cancellationToken = default);

    /// <summary>Moves a permanently failed item to the end of the queue, as if it had never been tried.</summary>
    ValueTask<WorkEdit> PutBackAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default);

    /// <summary>Deletes a permanently failed item.</summary>
    ValueTask<WorkEdit> RemoveFailedAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default);

    /// <summary>Lists the dead letters of one key, the oldest first, without holding all of them in memory.</summary>
    /// <param name="ruleId">The id of the rule.</param>
    /// <param name="key">The key of the queue.</param>
    /// <param name="failedAfter">
    /// Only dead letters with a later <see cref="WorkItem.FailedAt"/> are listed. That value is unique within a key; 0 lists all.
    /// </param>
    /// <param name="cancellationToken">Ends the list.</param>
    async IAsyncEnumerable<WorkItem> ReadDeadLettersAsync(
        string ruleId, string key, long failedAfter = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var letters = await ListFailedAsync(ruleId, key, cancellationToken).ConfigureAwait(false);
        foreach (var letter in letters.Where(letter => letter.FailedAt > failedAfter))
        {
            yield return letter;
        }
    }

    /// <summary>
    /// Retries all dead letters of one key, however many they are. They join the queue as it has room, the oldest first, and are listed
    /// as dead letters until then.
    /// </summary>
    /// <returns>The number of dead letters.</returns>
    /// <exception cref="NotSupportedException">An implementation from outside of Throttle lacks this method.</exception>
    ValueTask<long> RetryDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot retry all dead letters.");

    /// <summary>Retries the dead letters of all keys of a rule. After an exception, some keys may be done; repeat the call.</summary>
    /// <inheritdoc cref="RetryDeadLettersAsync(string, string, CancellationToken)"/>
    ValueTask<long> RetryDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot retry all dead letters.");

    /// <summary>Deletes all dead letters of one key.</summary>
    /// <inheritdoc cref="RetryDeadLettersAsync(string, string, CancellationToken)"/>
    ValueTask<long> RemoveDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot remove all dead letters.");

    /// <summary>Deletes the dead letters of all keys of a rule. After an exception, some keys may be done; repeat the call.</summary>
    /// <inheritdoc cref="RetryDeadLettersAsync(string, string, CancellationToken)"/>
    ValueTask<long> RemoveDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot remove all dead letters.");

    /// <summary>Cancels all items of a queue that are not being delivered. Its dead letters stay, and a retry of them ends.</summary>
    /// <returns>The number of cancelled items.</returns>
    /// <exception cref="NotSupportedException">An implementation from outside of Throttle lacks this method.</exception>
    ValueTask<long> ClearAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot clear a queue.");
}
