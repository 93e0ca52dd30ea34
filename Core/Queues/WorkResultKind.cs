namespace Throttle.Core.Queues;

/// <summary>The outcome of one attempt to do queued work.</summary>
public enum WorkResultKind
{
    /// <summary>The work is done.</summary>
    Done,

    /// <summary>The work must be tried again.</summary>
    Retry,

    /// <summary>Another attempt would not help.</summary>
    Failed,
}
