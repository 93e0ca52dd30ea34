using System.Collections.Concurrent;
using System.Collections.Immutable;
using Throttle.Core.Budgets;
using Throttle.Core.Rules;
using Throttle.Server.Http;
using Throttle.Server.Quotas.Protocol;

namespace Throttle.Server.Quotas;

/// <summary>
/// Starts the rounds for all proxies of this server: after reports, once a second, and after each change of the rules. Everything that comes
/// during a round is handled together in the next. Safe for concurrent use.
/// </summary>
internal sealed class QuotaAssigner : IDisposable
{
    private readonly QuotaRounds _rounds;
    private readonly IRules _rules;
    private readonly TimeProvider _clock;
    private readonly ConcurrentQueue<(QuotaStream Stream, RateLimitQuotaUsageReports Message)> _reports = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ITimer _timer;
    private ImmutableArray<QuotaStream> _streams = [];
    private bool _isTickDue;
    private bool _haveRulesChanged;

    public QuotaAssigner(QuotaRounds rounds, IRules rules, ThrottleApiOptions api)
    {
        (_rounds, _rules, _clock) = (rounds, rules, api.Clock);
        _timer = _clock.CreateTimer(_ => Tick(), null, QuotaRounds.Period, QuotaRounds.Period);
        _rules.Changed += OnChanged;
    }

    /// <summary>The memory for the buckets of all streams.</summary>
    public BucketMemory Memory { get; } = new(2 * MemoryBudget.ForTable, countsKeys: true);

    private long Now => _clock.GetUtcNow().UtcTicks;

    public void Add(QuotaStream stream) => ImmutableInterlocked.Update(ref _streams, all => all.Add(stream));

    /// <summary>Counts the reports of a message, and completes when their quotas are sent.</summary>
    public Task ReportAsync(QuotaStream stream, RateLimitQuotaUsageReports message)
    {
        _reports.Enqueue((stream, message));
        return TakeTurnAsync();
    }

    /// <summary>Forgets a proxy, after its last report.</summary>
    public Task RemoveAsync(QuotaStream stream)
    {
        ImmutableInterlocked.Update(ref _streams, all => all.Remove(stream));
        return TakeTurnAsync(stream);
    }

    public void Dispose()
    {
        _rules.Changed -= OnChanged;
        _timer.Dispose();
    }

    private void OnChanged(RuleSet rules)
    {
        Volatile.Write(ref _haveRulesChanged, true);
        _ = Task.Run(() => TakeTurnAsync());
    }

    private void Tick()
    {
        foreach (var stream in _streams)
        {
            stream.Outbox.Renew(Now);
        }

        if (!_streams.IsEmpty && !Interlocked.Exchange(ref _isTickDue, true))
        {
            _ = TakeTurnAsync();
        }
    }

    private async Task TakeTurnAsync(QuotaStream? ended = null)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            var (isTick, isForAll, now) = (Interlocked.Exchange(ref _isTickDue, false), Interlocked.Exchange(ref _haveRulesChanged, false), Now);
            var due = ReadReports(now);
            if (isTick || isForAll)
            {
                var all = _streams.SelectMany(stream => stream.Subscriptions);
                Array.ForEach([.. all.Where(one => one.IsSilent(now))], _rounds.Abandon);
                due.UnionWith(all.Where(one => isForAll || QuotaRounds.RunsOut(one, now)));
            }

            if (due.Count > 0)
            {
                await _rounds.RunAsync(due, isTick, now).ConfigureAwait(false);
            }

            Array.ForEach([.. ended?.Subscriptions ?? []], _rounds.Abandon);
        }
        finally
        {
            _turn.Release();
        }
    }

    private HashSet<QuotaSubscription> ReadReports(long now)
    {
        var reported = new HashSet<QuotaSubscription>();
        while (_reports.TryDequeue(out var report))
        {
            reported.UnionWith(report.Message.BucketQuotaUsages.Select(usage => report.Stream.Report(usage, now)).OfType<QuotaSubscription>());
        }

        return reported;
    }
}
