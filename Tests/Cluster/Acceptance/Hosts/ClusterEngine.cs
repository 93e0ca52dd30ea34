using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The cluster. In its outage, every operation of the store fails.</summary>
internal sealed class ClusterEngine(ThrottleCluster cluster) : ITableEngine
{
    public IThrottle Throttle => cluster.Throttle;

    public Task BeginAsync(Rule[] rules) => cluster.UseAsync(rules);

    public async Task EditAsync(Rule[] rules)
    {
        var set = await cluster.Rules.ReplaceAsync(rules);
        await cluster.EveryoneHasAsync(set.Version);
    }

    public Task BeginOutageAsync()
    {
        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
        return Task.CompletedTask;
    }

    public Task EndOutageAsync()
    {
        cluster.Storage.Break(null);
        return Task.CompletedTask;
    }

    public async Task<UsageReport> UsageAsync()
    {
        foreach (var silo in cluster.Silos)
        {
            var reporter = silo.ServiceProvider.GetRequiredService<UsageReporter>();
            Assert.True(await reporter.ReportAsync(isEvenIfNothing: true, CancellationToken.None));
        }

        return await cluster.Client.ServiceProvider.GetRequiredService<IUsage>().GetAsync();
    }
}
