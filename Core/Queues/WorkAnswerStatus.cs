namespace Throttle.Core.Queues;

/// <summary>The outcome of adding work to a queue.</summary>
public enum WorkAnswerStatus
{
    /// <summary>The work was added.</summary>
    Queued = 0,

    /// <summary>Work with this id was added earlier. The first answer is repeated, and nothing was added.</summary>
    Duplicate = 1,

    /// <summary>The queue is full, or the work would be delivered later than the rule's maximum age. Nothing was added.</summary>
    Full = 2,

    /// <summary>Storage or the cluster failed. The work may or may not have been added; it is safe to try again with the same id.</summary>
    Failed = 3,

    /// <summary>
    /// Work with this id was added earlier, and has failed permanently or has expired. Nothing was added, and repeating the call does not help.
    /// Put the dead letter back, or remove it first.
    /// </summary>
    DeadLetter = 4,
}
