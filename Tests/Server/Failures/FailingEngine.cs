using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Usage;

namespace Throttle.Tests.Server.Failures;

/// <summary>Buckets, queues, limits and usage that all fail in the same way.</summary>
/// <param name="fail">Throws, or gives the failure that the bucket answers with.</param>
internal sealed class FailingEngine(Func<Failure> fail) : IBuckets, IInlineLimits, IWorkQueues, IUsage
{
    public ValueTask<Answer<LimiterDecision>> AcquireAsync(BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        new(Answer<LimiterDecision>.Failed(fail()));

    public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        new(Array.ConvertAll(calls, _ => Answer<LimiterDecision>.Failed(fail())));

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
        new(Answer<TResult>.Failed(fail()));

    public bool TryAsk(in InlineCall call, out LimiterDecision decision)
    {
        decision = default;
        return false;
    }

    public ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default) => new(Answer<LimiterDecision>.Failed(fail()));

    public ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default) =>
        new(Array.ConvertAll(calls, _ => Answer<LimiterDecision>.Failed(fail())));

    public ValueTask<WorkAnswer> EnqueueAsync(string ruleId, string key, Work work, CancellationToken cancellationToken = default) =>
        new(WorkAnswer.Failed(fail()));

    public ValueTask<WorkStatus> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<WorkEdit> CancelAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<IReadOnlyList<WorkItem>> ListFailedAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<WorkEdit> PutBackAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<WorkEdit> RemoveFailedAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<long> ClearAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        throw WorkQueueException.Unavailable(fail());

    public ValueTask<UsageReport> GetAsync(CancellationToken cancellationToken = default) => throw new FailureException(fail());
}
