using Throttle.Core.Rules;
using Throttle.Grains.Shards;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Inline;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>The contracts, asked inside a silo whose buckets leave their activations after each call.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SleepingEngineTests(SleepingEngineTests.SleepySilo shared) : EngineContract, IClassFixture<SleepingEngineTests.SleepySilo>
{
    protected override Task<EngineHarness> StartAsync(params Rule[] rules) => shared.UseAsync(rules);

    [Trait("Category", "Exhaustive")]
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
            await ForgetAllAsync();
            await _cluster.UseAsync(rules);
            return new ClusterHarness(_cluster, _cluster.ThrottleOf(_cluster.Silos[0]), ThrottleCluster.RulesOf(_cluster.Silos[0]));
        }

        public async Task<InlineHarness> UseInlineAsync()
        {
            await ForgetAllAsync();
            return await ExternalInlineLimitsTests.StartAsync(_cluster, _cluster.Silos[0].ServiceProvider);
        }

        protected virtual void Configure(Grains.BucketGrainOptions options) => CrowdedCluster.SleepAtOnce(options);

        /// <summary>The rows and records of an earlier test have no activation whose end would remove them.</summary>
        private async Task ForgetAllAsync()
        {
            var silo = _cluster.Silos[0];
            await _cluster.AdvanceAsync(TimeSpan.FromDays(100));
            await Eventually.IsTrueAsync(
                async () =>
                {
                    await _cluster.EndBucketsAsync();
                    foreach (var (table, (key, row)) in silo.Owned().Tables.SelectMany(table => table.Entries.Select(entry => (table, entry))))
                    {
                        lock (row)
                        {
                            _ = row.IsAsleep && table.TryReplace(key, row, null);
                        }
                    }

                    return silo.Owned().Tables.All(table => !table.Entries.Any()) && silo.Owned().Count == 0;
                },
                "no entry or room is left");
            _cluster.Storage.Delete(BucketPlacement.Buckets);
        }
    }
}
