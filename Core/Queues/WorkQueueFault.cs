namespace Throttle.Core.Queues;

/// <summary>The reason why a work queue cannot be used.</summary>
public enum WorkQueueFault
{
    /// <summary>There is no such rule.</summary>
    NoRule = 0,

    /// <summary>The rule does not have the algorithm <c>queue</c>.</summary>
    NoQueue = 1,

    /// <summary>The rule's mode is off.</summary>
    IsOff = 2,

    /// <summary>The rule has no URL, and no processor in the host does its work.</summary>
    NoProcessor = 3,

    /// <summary>The queue cannot be reached, or its storage cannot be read.</summary>
    Unavailable = 4,
}
