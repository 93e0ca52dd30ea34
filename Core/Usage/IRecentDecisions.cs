namespace Throttle.Core.Usage;

/// <summary>The recent decisions of a throttle, as each node of it saw them. Nothing of this outlives the node.</summary>
public interface IRecentDecisions
{
    /// <summary>The current time of the decisions, in ticks.</summary>
    long Now { get; }

    /// <summary>Returns the number of decisions over time, and how long they took.</summary>
    ValueTask<NodeReports<SeriesReport>> GetSeriesAsync(SeriesQuery query, CancellationToken cancellationToken = default);

    /// <summary>Returns the keys with the most decisions in the last 5 to 10 minutes.</summary>
    /// <param name="rule">Only this rule; null for all.</param>
    /// <param name="outcome">The decisions to count.</param>
    /// <param name="most">The most keys of each rule and node, 1 or more.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<NodeReports<TopReport>> GetTopAsync(string? rule, UsageOutcome outcome, int most, CancellationToken cancellationToken = default);

    /// <summary>Returns some of the refusals of one second.</summary>
    /// <param name="rule">Only those of this rule; null for all.</param>
    /// <param name="key">Only those of this key; null for all.</param>
    /// <param name="second">The number of the second, counted from the start of <see cref="Time.Ticks"/>. It must have ended.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<NodeReports<RefusalReport>> GetRefusalsAsync(string? rule, string? key, long second, CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches a key for <see cref="DecisionMonitor.WatchTime"/> from now on, and returns its last decisions since the first such call, the oldest
    /// first.
    /// </summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="key">The bucket's key.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<NodeReports<IReadOnlyList<SeenDecision>>> WatchAsync(string rule, string key, CancellationToken cancellationToken = default);
}
