using System.Runtime.CompilerServices;
using Throttle.Core.Failures;
using Throttle.Core.Queues;

namespace Throttle.Replicas;

/// <summary>The queues of a replica's cluster. A call waits for a join that is under way.</summary>
internal sealed class ReplicaQueues(Replica replica) : IWorkQueues
{
    private static readonly Failure Alone = Failure.Of(FailureReason.NotConnected);

    public async ValueTask<WorkAnswer> EnqueueAsync(string ruleId, string key, Work work, CancellationToken cancellationToken = default)
    {
        work.Check();
        if (await replica.FindAsync<IWorkQueues>(cancellationToken).ConfigureAwait(false) is { } queues)
        {
            return await queues.EnqueueAsync(ruleId, key, work, cancellationToken).ConfigureAwait(false);
        }

        WorkQueueException.CheckRule(replica.Rules.Current, ruleId);
        return WorkAnswer.Failed(Alone);
    }

    public ValueTask<WorkStatus> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.InspectAsync(ruleId, key, cancellationToken), cancellationToken);

    public ValueTask<WorkEdit> CancelAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.CancelAsync(ruleId, key, id, cancellationToken), cancellationToken);

    public ValueTask<IReadOnlyList<WorkItem>> ListFailedAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.ListFailedAsync(ruleId, key, cancellationToken), cancellationToken);

    public ValueTask<WorkEdit> PutBackAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.PutBackAsync(ruleId, key, id, cancellationToken), cancellationToken);

    public ValueTask<WorkEdit> RemoveFailedAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.RemoveFailedAsync(ruleId, key, id, cancellationToken), cancellationToken);

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.RetryDeadLettersAsync(ruleId, key, cancellationToken), cancellationToken);

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.RetryDeadLettersAsync(ruleId, cancellationToken), cancellationToken);

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.RemoveDeadLettersAsync(ruleId, key, cancellationToken), cancellationToken);

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.RemoveDeadLettersAsync(ruleId, cancellationToken), cancellationToken);

    public ValueTask<long> ClearAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(queues => queues.ClearAsync(ruleId, key, cancellationToken), cancellationToken);

    public async IAsyncEnumerable<DeadLetter> ListDeadLettersAsync(
        string ruleId, string? afterKey = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var queues = await RequireAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var letter in queues.ListDeadLettersAsync(ruleId, afterKey, cancellationToken).ConfigureAwait(false))
        {
            yield return letter;
        }
    }

    public async IAsyncEnumerable<WorkItem> ReadDeadLettersAsync(
        string ruleId, string key, long failedAfter = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var queues = await RequireAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var letter in queues.ReadDeadLettersAsync(ruleId, key, failedAfter, cancellationToken).ConfigureAwait(false))
        {
            yield return letter;
        }
    }

    private async ValueTask<IWorkQueues> RequireAsync(CancellationToken cancellationToken) =>
        await replica.FindAsync<IWorkQueues>(cancellationToken).ConfigureAwait(false) ?? throw WorkQueueException.Unavailable(Alone);

    private async ValueTask<TResult> AskAsync<TResult>(Func<IWorkQueues, ValueTask<TResult>> ask, CancellationToken cancellationToken)
    {
        var queues = await RequireAsync(cancellationToken).ConfigureAwait(false);
        return await ask(queues).ConfigureAwait(false);
    }
}
