namespace Throttle.Core.Queues;

/// <summary>The fate of an item in a <see cref="WorkFailure"/>.</summary>
public enum WorkFailureKind
{
    /// <summary>An attempt has failed, and another one follows.</summary>
    Retried = 0,

    /// <summary>The last attempt has failed, so the item is a dead letter.</summary>
    Failed = 1,

    /// <summary>The item has exceeded the rule's <c>max-age</c>, so it is a dead letter.</summary>
    Expired = 2,

    /// <summary>The dead letter was deleted after its retention time.</summary>
    Dropped = 3,
}
