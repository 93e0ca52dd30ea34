using Throttle.Core.Failures;

namespace Throttle.Core.Queues;

/// <summary>The result of adding work to a queue.</summary>
public readonly record struct WorkAnswer
{
    private WorkAnswer(WorkAnswerStatus status) => Status = status;

    /// <summary>Whether the work was added.</summary>
    public WorkAnswerStatus Status { get; }

    /// <summary>Whether the queue has the work, from this call or an earlier one.</summary>
    public bool IsAccepted => Status is WorkAnswerStatus.Queued or WorkAnswerStatus.Duplicate;

    /// <summary>The receipt of accepted work, or of the dead letter; otherwise the default value.</summary>
    public WorkReceipt Receipt { get; private init; }

    /// <summary>When the work was not accepted, the ticks until it makes sense to try again: at least 1, or 0 for a dead letter.</summary>
    public long RetryAfterTicks { get; private init; }

    /// <summary>The reason why the work was not accepted, as a sentence; null when it was.</summary>
    public string? Reason { get; private init; }

    /// <summary>The failure of storage or of the cluster; null unless the status is <see cref="WorkAnswerStatus.Failed"/>.</summary>
    public Failure? Error { get; private init; }

    /// <summary>Creates the answer for added work.</summary>
    public static WorkAnswer Queued(in WorkReceipt receipt) => new(WorkAnswerStatus.Queued) { Receipt = receipt };

    /// <summary>Creates the answer for work that was accepted earlier.</summary>
    public static WorkAnswer Duplicate(in WorkReceipt receipt) => new(WorkAnswerStatus.Duplicate) { Receipt = receipt };

    /// <summary>Creates the answer for work whose id belongs to a dead letter.</summary>
    public static WorkAnswer DeadLetter(in WorkReceipt receipt) => new(WorkAnswerStatus.DeadLetter)
    {
        Receipt = receipt,
        Reason = $"Work '{ShownText.Of(receipt.Id)}' is a dead letter, and is not delivered; put it back, or remove it and add the work again.",
    };

    /// <summary>Creates the answer when the queue is full.</summary>
    public static WorkAnswer Full(string reason, long retryAfterTicks)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retryAfterTicks, 1);
        return new(WorkAnswerStatus.Full) { Reason = reason, RetryAfterTicks = retryAfterTicks };
    }

    /// <summary>Creates the answer when the queue could not be reached.</summary>
    public static WorkAnswer Failed(Failure failure)
    {
        ArgumentNullException.ThrowIfNull(failure);
        return new(WorkAnswerStatus.Failed) { Error = failure, Reason = failure.ToString(), RetryAfterTicks = Failure.RetryAfter.Ticks };
    }
}
