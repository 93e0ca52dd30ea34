using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Reports;

/// <summary>The recent decisions of all silos. Those of clients that are not silos are missing.</summary>
internal sealed class ClusterRecentDecisions(SiloAgents agents, MonotonicClock clock) : IRecentDecisions
{
    public long Now => clock.Now;

    public ValueTask<NodeReports<SeriesReport>> GetSeriesAsync(SeriesQuery query, CancellationToken cancellationToken = default) => AskAsync(
        agent => agent.GetSeriesAsync(query.Rule, query.SlotSeconds, query.First, query.Count), wire => wire.ToReport(), cancellationToken);

    public ValueTask<NodeReports<TopReport>> GetTopAsync(string? rule, UsageOutcome outcome, int most, CancellationToken cancellationToken = default) =>
        AskAsync(agent => agent.GetTopAsync(rule, (int)outcome, most), wire => wire.ToReport(), cancellationToken);

    public ValueTask<NodeReports<RefusalReport>> GetRefusalsAsync(string? rule, string? key, long second, CancellationToken cancellationToken = default) =>
        AskAsync(agent => agent.GetRefusalsAsync(rule, key, second), wire => wire.ToReport(), cancellationToken);

    public ValueTask<NodeReports<IReadOnlyList<SeenDecision>>> WatchAsync(string rule, string key, CancellationToken cancellationToken = default) =>
        AskAsync<DecisionWire[], IReadOnlyList<SeenDecision>>(
            agent => agent.WatchAsync(rule, key), wire => [.. wire.Select(decision => decision.ToDecision())], cancellationToken);

    private async ValueTask<NodeReports<TReport>> AskAsync<TWire, TReport>(
        Func<ISiloAgent, Task<TWire?>> ask, Func<TWire, TReport> read, CancellationToken cancellationToken)
        where TWire : class
    {
        var silos = agents.ActiveSilos;
        var answers = await agents.AskAsync(silos, ask, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return new(
            [.. answers.OfType<TWire>().Select(read)],
            [.. silos.Zip(answers).Where(pair => pair.Second is null).Select(pair => pair.First.ToParsableString())]);
    }
}
