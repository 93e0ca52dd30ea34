using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The engine of one process. In its outage, the memory for buckets is full.</summary>
internal sealed class InProcessEngine(TimeProvider clock) : ITableEngine, IDisposable
{
    private const int MaxBuckets = 100;

    private readonly List<Decision> _ballast = [];
    private LocalThrottle _throttle = new();

    public IThrottle Throttle => _throttle;

    /// <summary>The callers in the wait queues of its buckets.</summary>
    public int Queued => _throttle.WaiterCount;

    public Task BeginAsync(Rule[] rules)
    {
        _throttle.Dispose();
        _throttle = new(rules, new() { TimeProvider = clock, MaxBuckets = MaxBuckets });
        return Task.CompletedTask;
    }

    public async Task EditAsync(Rule[] rules) => await _throttle.Rules.ReplaceAsync(rules);

    public async Task BeginOutageAsync()
    {
        for (var i = 0; i < MaxBuckets; i++)
        {
            var stranger = new Caller($"ballast-{i}") { NamesRule = true };
            _ballast.Add(await _throttle.AcquireAsync(stranger.Request));
        }
    }

    public async Task EndOutageAsync()
    {
        foreach (var decision in _ballast)
        {
            await _throttle.ReturnAsync(decision);
        }

        _ballast.Clear();
    }

    public Task<UsageReport> UsageAsync() => _throttle.Usage.GetAsync().AsTask();

    public void Dispose() => _throttle.Dispose();
}
