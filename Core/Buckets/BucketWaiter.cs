using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>
/// A caller of <see cref="Bucket.Wait"/>. It is answered, waits for the instant it was granted, or waits in line for a lease.
/// </summary>
/// <remarks>Only the bucket's owner may use this object. Anybody may await the task.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BucketWaiter : GrantWaiter
{
    private readonly TaskCompletionSource<Answer<LimiterDecision>> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal BucketWaiter(long permits, long deadlineAt)
    {
        Permits = permits;
        DeadlineAt = deadlineAt;
    }

    /// <summary>
    /// The bucket's first answer: allowed, allowed after a delay, or refused. For a caller in line it is the refusal that made it wait.
    /// </summary>
    public LimiterDecision Decision { get; internal set; }

    /// <summary>Whether the caller waited, or waits, in line for a lease.</summary>
    public bool IsInLine => Place is not null;

    /// <summary>
    /// The bucket's final answer, available when the caller is due or its deadline in line has passed. It is
    /// <see cref="Answer{TResult}.Stale"/> when the rule changed to another algorithm while the caller was in line. The task is cancelled
    /// when the caller leaves.
    /// </summary>
    public Task<Answer<LimiterDecision>> Task => _answer.Task;

    /// <summary>The latest instant, in ticks, to which the caller waits.</summary>
    public long DeadlineAt { get; }

    internal long Permits { get; }

    /// <summary>The caller's position in line, also after it has left.</summary>
    internal LinkedListNode<BucketWaiter>? Place { get; set; }

    /// <summary>The number of callers that joined the line before this one.</summary>
    internal long Number { get; set; }

    internal bool TryAnswer(in Answer<LimiterDecision> answer) => _answer.TrySetResult(answer);

    internal bool TryCancel(CancellationToken token) => _answer.TrySetCanceled(token);

    private protected override void OnServed() => TryAnswer(new(Decision.WhenDue(DueAt)));
}
