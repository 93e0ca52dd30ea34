using System.ComponentModel;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>A queue's answer to new work, or to a change of an item.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.WorkReply")]
public sealed record WorkReply
{
    /// <summary>The outcome of the call.</summary>
    [Id(0)]
    public WorkOutcome Outcome { get; init; }

    /// <summary>When the work was accepted, in ticks of the owner's clock (UTC).</summary>
    [Id(1)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long EnqueuedAtTicks { get; init; }

    /// <summary>The expected delivery time of accepted work, in ticks of the owner's clock (UTC).</summary>
    [Id(2)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long DueAtTicks { get; init; }

    /// <summary>When the queue is full, the ticks until it makes sense to try again.</summary>
    [Id(3)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long RetryAfterTicks { get; init; }

    /// <summary>The reason why the call failed, or null.</summary>
    [Id(4)]
    public string? Reason { get; init; }

    /// <summary>The version of the rules that the owner uses.</summary>
    [Id(5)]
    public long RulesVersion { get; init; }

    /// <summary>Whether the queue has the new work, from this call or from an earlier one with the same id.</summary>
    public bool IsAccepted => Outcome is WorkOutcome.Queued or WorkOutcome.Duplicate;

    /// <summary>When the work was accepted; null if it was not.</summary>
    public DateTimeOffset? EnqueuedAt => IsAccepted ? Ticks.ToInstant(EnqueuedAtTicks) : null;

    /// <summary>The expected delivery time; null if the work was not accepted.</summary>
    public DateTimeOffset? DueAt => IsAccepted ? Ticks.ToInstant(DueAtTicks) : null;

    /// <summary>How long to wait before trying again.</summary>
    public TimeSpan RetryAfter => new(RetryAfterTicks);

    /// <summary>Creates the reply to new work.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static WorkReply From(in WorkAnswer answer, long rulesVersion) => new()
    {
        Outcome = answer.Status == WorkAnswerStatus.DeadLetter ? WorkOutcome.DeadLetter : (WorkOutcome)answer.Status,
        EnqueuedAtTicks = answer.Receipt.EnqueuedAt,
        DueAtTicks = answer.Receipt.DueAt,
        RetryAfterTicks = answer.RetryAfterTicks,
        Reason = answer.Reason,
        RulesVersion = rulesVersion,
    };

    /// <summary>Creates the reply to a change of an item.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static WorkReply From(WorkEdit edit, long rulesVersion) => new()
    {
        Outcome = edit switch
        {
            WorkEdit.Done => WorkOutcome.Done,
            WorkEdit.BeingDelivered => WorkOutcome.BeingDelivered,
            WorkEdit.Full => WorkOutcome.Full,
            _ => WorkOutcome.Unknown,
        },
        RulesVersion = rulesVersion,
    };

    /// <summary>Converts the reply to an answer to new work.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public WorkAnswer ToAnswer(string id) => Outcome switch
    {
        WorkOutcome.Queued => WorkAnswer.Queued(new(id, EnqueuedAtTicks, DueAtTicks)),
        WorkOutcome.Duplicate => WorkAnswer.Duplicate(new(id, EnqueuedAtTicks, DueAtTicks)),
        WorkOutcome.DeadLetter => WorkAnswer.DeadLetter(new(id, EnqueuedAtTicks, DueAtTicks)),
        WorkOutcome.Full => WorkAnswer.Full(Reason ?? "The line is full.", RetryAfterTicks),
        _ => WorkAnswer.Failed(Failure.Parse(Reason)),
    };

    /// <summary>Returns the exception for <see cref="WorkOutcome.NoProcessor"/>.</summary>
    internal static WorkQueueException NoProcessor(string? reason, string ruleId) =>
        reason is null ? WorkQueueException.NoProcessor(ruleId) : new(WorkQueueFault.NoProcessor, reason);

    /// <summary>Converts the reply to the outcome of a change.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public WorkEdit ToEdit() => Outcome switch
    {
        WorkOutcome.Done => WorkEdit.Done,
        WorkOutcome.BeingDelivered => WorkEdit.BeingDelivered,
        WorkOutcome.Full => WorkEdit.Full,
        _ => WorkEdit.Unknown,
    };
}
