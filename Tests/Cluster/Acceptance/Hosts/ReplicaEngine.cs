using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains;
using Throttle.Grains.Storage;
using Throttle.Replicas;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Replicas;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Two applications with <c>AddThrottleRedis</c>, which start with their first cell. In their outage, Redis refuses the records.</summary>
/// <param name="cluster">The table's cluster, whose clock and count of calls they share.</param>
internal sealed class ReplicaEngine(ThrottleCluster cluster) : ITableEngine, IAsyncDisposable
{
    // A declared rule would come back after each edit that leaves it out.
    private static readonly Rule Declared = LimitBy.Unlimited("declared") with { OnlyByName = true };

    private readonly List<TestReplica> _replicas = [];
    private RedisServer? _redis;
    private bool _isInOutage;

    /// <summary>The throttle that the callers ask.</summary>
    public IThrottle Callers => _replicas[0].Throttle;

    public IThrottle Throttle => _replicas[1].Throttle;

    public TestClock Clock { get; } = new(cluster.Time) { Changed = cluster.Timers };

    public async Task BeginAsync(Rule[] rules)
    {
        _redis ??= await RedisServer.StartAsync();
        while (_replicas.Count < 2)
        {
            _replicas.Add(await TestReplica.JoinAsync(_redis, [Declared], Configure));
        }

        await EditAsync(rules);
        foreach (var rule in rules)
        {
            await _replicas[0].Rules.PurgeAsync(rule.Id);
        }
    }

    public async Task EditAsync(Rule[] rules) => await _replicas[0].Rules.ReplaceAsync([.. rules, Declared]);

    public Task BeginOutageAsync()
    {
        _isInOutage = true;
        return _redis!.TellAsync("ACL SETUSER default -@hash -@scripting");
    }

    public async Task EndOutageAsync()
    {
        if (!_isInOutage)
        {
            return;
        }

        _isInOutage = false;
        await _redis!.TellAsync("ACL SETUSER default +@all");
        await Eventually.IsTrueAsync(() => _replicas.TrueForAll(replica => Find<IStoreHealth>(replica).Problem is null), "the store works");
    }

    public async Task<UsageReport> UsageAsync()
    {
        foreach (var replica in _replicas)
        {
            Assert.True(await Find<UsageReporter>(replica).ReportAsync(isEvenIfNothing: true, CancellationToken.None));
        }

        return await _replicas[0].Services.GetRequiredService<IUsage>().GetAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in _replicas)
        {
            await replica.DisposeAsync();
        }

        await (_redis?.DisposeAsync() ?? default);
    }

    private static T Find<T>(TestReplica replica)
        where T : class => replica.Replica.Silo!.Find<T>()!;

    private void Configure(IServiceCollection services)
    {
        services.AddSingleton<TimeProvider>(Clock);
        services.Configure<ThrottleRedisOptions>(options => options.ConfigureSilo += silo => ((ISiloBuilder)silo)
            .AddIncomingGrainCallFilter(cluster.Calls)
            .AddOutgoingGrainCallFilter(cluster.Calls)
            .Configure<BucketGrainOptions>(grains => grains.RebalanceInterval = Timeout.InfiniteTimeSpan));
    }
}
