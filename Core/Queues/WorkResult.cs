using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <summary>The result of one attempt to do queued work.</summary>
public readonly record struct WorkResult
{
    private WorkResult(WorkResultKind kind, string? reason, TimeSpan retryAfter) => (Kind, Reason, RetryAfter) = (kind, reason, retryAfter);

    /// <summary>The work is done.</summary>
    public static WorkResult Done { get; } = new(WorkResultKind.Done, null, TimeSpan.Zero);

    /// <summary>Whether the work is done.</summary>
    public WorkResultKind Kind { get; }

    /// <summary>The reason why the work is not done, or null.</summary>
    public string? Reason { get; }

    /// <summary>The minimum time before the next attempt; zero to use the rule's.</summary>
    public TimeSpan RetryAfter { get; }

    /// <summary>The exception that ended the attempt, for the log; null if there was none.</summary>
    internal Exception? Exception { get; init; }

    /// <summary>Whether the receiver is at its rate limit. Without a <see cref="RetryAfter"/>, the backoff then pauses the queue.</summary>
    internal bool IsRateLimited { get; init; }

    /// <summary>The work must be tried again, unless the rule's maximum number of attempts is reached.</summary>
    /// <param name="reason">The reason for the failure, for people.</param>
    /// <param name="retryAfter">
    /// The minimum time before the next attempt for this key, at most 400 days; zero to use the rule's. The pause ends early if the item
    /// exceeds the rule's <c>max-age</c>, or is cancelled.
    /// </param>
    public static WorkResult Retry(string reason, TimeSpan retryAfter = default)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return new(WorkResultKind.Retry, reason, new(Math.Clamp(retryAfter.Ticks, 0, Limits.MaxPeriodTicks)));
    }

    /// <summary>The work has failed permanently, because another attempt would not help.</summary>
    public static WorkResult Failed(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return new(WorkResultKind.Failed, reason, TimeSpan.Zero);
    }
}
