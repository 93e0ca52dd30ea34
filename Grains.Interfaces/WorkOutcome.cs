namespace Throttle.Grains.Interfaces;

/// <summary>The outcome of a call about queued work.</summary>
[GenerateSerializer]
[Alias("throttle.WorkOutcome")]
public enum WorkOutcome
{
    /// <summary>The work was added.</summary>
    Queued = 0,

    /// <summary>Work with this id was added earlier. The first answer is repeated.</summary>
    Duplicate = 1,

    /// <summary>The queue is full.</summary>
    Full = 2,

    /// <summary>There is no answer. New work may or may not have been added.</summary>
    Failed = 3,

    /// <summary>The call has succeeded.</summary>
    Done = 4,

    /// <summary>There is no such item.</summary>
    Unknown = 5,

    /// <summary>The item is being delivered.</summary>
    BeingDelivered = 6,

    /// <summary>The caller's rules are out of date. Fetch them, and ask again.</summary>
    Stale = 7,

    /// <summary>The rule is not a queue.</summary>
    NoQueue = 8,

    /// <summary>The rule is off.</summary>
    IsOff = 9,

    /// <summary>No processor does the rule's work.</summary>
    NoProcessor = 10,

    /// <summary>Work with this id has failed permanently or has expired. Nothing was added.</summary>
    DeadLetter = 11,
}
