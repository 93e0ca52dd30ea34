using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>What every engine must do, asked inside a silo that answers by messages only.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ByMessageEngineTests(ByMessageEngineTests.SiloByMessage shared)
    : EngineContract, IClassFixture<ByMessageEngineTests.SiloByMessage>
{
    protected override async Task<EngineHarness> StartAsync(params Rule[] rules)
    {
        await shared.Cluster.UseAsync(rules);
        var silo = shared.Cluster.Silos[0];
        return new ClusterHarness(shared.Cluster, shared.Cluster.ThrottleOf(silo), ThrottleCluster.RulesOf(silo));
    }

    /// <summary>A cluster without direct calls.</summary>
    public sealed class SiloByMessage : IAsyncLifetime
    {
        private ThrottleCluster? _cluster;

        public ThrottleCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster has not started.");

        public async Task InitializeAsync() =>
            _cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Buckets = o => o.AskDirectly = false });

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
