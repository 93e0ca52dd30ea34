using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Inline;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>The contracts, asked inside a silo whose buckets leave their activations after each call.</summary>
public sealed class SleepingEngineTests(SleepingEngineTests.SleepySilo shared) : EngineContract, IClassFixture<SleepingEngineTests.SleepySilo>
{
    protected override Task<EngineHarness> StartAsync(params Rule[] rules) => shared.UseAsync(rules);

    public sealed class OfInlineLimits(SleepySilo shared) : InlineContract, IClassFixture<SleepySilo>
    {
        protected override Task<InlineHarness> StartAsync() => shared.UseInlineAsync();
    }

    public class SleepySilo : IAsyncLifetime
    {
        private ThrottleCluster _cluster = null!;

        public async Task InitializeAsync() => _cluster = await CrowdedCluster.StartAsync(1, [], Configure);

        public async Task DisposeAsync() => await _cluster.DisposeAsync();

        public async Task<EngineHarness> UseAsync(Rule[] rules)
        {
            await _cluster.UseAsync(rules);
            return new ClusterHarness(_cluster, _cluster.ThrottleOf(_cluster.Silos[0]), ThrottleCluster.RulesOf(_cluster.Silos[0]));
        }

        public Task<InlineHarness> UseInlineAsync() => ExternalInlineLimitsTests.StartAsync(_cluster, _cluster.Silos[0].ServiceProvider);

        protected virtual void Configure(Grains.BucketGrainOptions options) => CrowdedCluster.SleepAtOnce(options);
    }
}
