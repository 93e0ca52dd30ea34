using Throttle.Core.Usage;

namespace Throttle.Replicas;

/// <summary>The recent decisions of a replica's cluster.</summary>
internal sealed class ReplicaDecisions(Replica replica) : IRecentDecisions
{
    public long Now => replica.Silo?.Find<IRecentDecisions>()?.Now ?? replica.Time.GetUtcNow().UtcTicks;

    public ValueTask<NodeReports<SeriesReport>> GetSeriesAsync(SeriesQuery query, CancellationToken cancellationToken = default) =>
        replica.AskAsync((IRecentDecisions recent) => recent.GetSeriesAsync(query, cancellationToken), cancellationToken);

    public ValueTask<NodeReports<TopReport>> GetTopAsync(
        string? rule, UsageOutcome outcome, int most, CancellationToken cancellationToken = default) =>
        replica.AskAsync((IRecentDecisions recent) => recent.GetTopAsync(rule, outcome, most, cancellationToken), cancellationToken);

    public ValueTask<NodeReports<RefusalReport>> GetRefusalsAsync(
        string? rule, string? key, long second, CancellationToken cancellationToken = default) =>
        replica.AskAsync((IRecentDecisions recent) => recent.GetRefusalsAsync(rule, key, second, cancellationToken), cancellationToken);

    public ValueTask<NodeReports<IReadOnlyList<SeenDecision>>> WatchAsync(
        string rule, string key, CancellationToken cancellationToken = default) =>
        replica.AskAsync((IRecentDecisions recent) => recent.WatchAsync(rule, key, cancellationToken), cancellationToken);
}
