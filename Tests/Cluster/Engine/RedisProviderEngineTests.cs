using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>The contract, in two silos of an application that store their grains with Orleans' provider in a real Redis.</summary>
[NeedsRedis]
public sealed class RedisProviderEngineTests(RedisProviderEngineTests.RedisSilos shared)
    : EngineContract, IClassFixture<RedisProviderEngineTests.RedisSilos>
{
    protected override async Task<EngineHarness> StartAsync(params Rule[] rules)
    {
        var cluster = shared.Cluster!;
        await cluster.UseAsync(rules);
        return new ClusterHarness(cluster, cluster.ThrottleOf(cluster.Silos[1]), ThrottleCluster.RulesOf(cluster.Silos[1]));
    }

    public sealed class RedisSilos : IAsyncLifetime
    {
        private readonly TestStorage _counts = new();
        private RedisServer? _redis;

        public ThrottleCluster? Cluster { get; private set; }

        public async Task InitializeAsync()
        {
            if (NeedsRedisAttribute.Missing is null)
            {
                _redis = await RedisServer.StartAsync();
                Cluster = await ThrottleCluster.StartAsync(new() { Storage = _counts, Silo = AddStorage });
            }
        }

        public async Task DisposeAsync()
        {
            await (Cluster?.DisposeAsync() ?? default);
            await (_redis?.DisposeAsync() ?? default);
        }

        private void AddStorage(ISiloBuilder silo)
        {
            silo.AddThrottleRedisStorage(_redis!.ConnectionString);
            silo.Services.AddKeyedSingleton(
                GrainStorage.StoreKey, (services, _) => _counts.Watch(ActivatorUtilities.CreateInstance<RecordStorage>(services)));
        }
    }
}
