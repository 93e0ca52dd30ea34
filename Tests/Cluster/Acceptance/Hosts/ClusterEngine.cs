using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Deciding;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The cluster. In its outage, every operation of the store fails.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="plainClient">The engine that grain calls have started in the plain client.</param>
internal sealed class ClusterEngine(ThrottleCluster cluster, CallersEngine plainClient) : ITableEngine
{
    public IThrottle Throttle => cluster.Throttle;

    public bool IsInOutage { get; private set; }

    public async Task BeginAsync(Rule[] rules)
    {
        await cluster.UseAsync(rules);
        await EveryoneHasRulesAsync();
    }

    public async Task EditAsync(Rule[] rules)
    {
        await cluster.Rules.ReplaceAsync(rules);
        await EveryoneHasRulesAsync();
    }

    public Task BeginOutageAsync()
    {
        IsInOutage = true;
        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
        return Task.CompletedTask;
    }

    public Task EndOutageAsync()
    {
        IsInOutage = false;
        cluster.Storage.Break(null);
        return Task.CompletedTask;
    }

    public async Task<UsageReport> UsageAsync()
    {
        var ofSilos = cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<UsageReporter>());
        foreach (var reporter in ofSilos.Append(ReporterOf(OwnerOf(plainClient))))
        {
            Assert.True(await reporter.ReportAsync(isEvenIfNothing: true, CancellationToken.None));
        }

        return await cluster.Client.ServiceProvider.GetRequiredService<IUsage>().GetAsync();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<onDemand>P")]
    private static extern ref OnDemandClient OwnerOf(CallersEngine engine);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_usage")]
    private static extern ref UsageReporter ReporterOf(OnDemandClient client);

    private async Task EveryoneHasRulesAsync()
    {
        var version = cluster.Rules.Current.Version;
        await cluster.EveryoneHasAsync(version);
        await Eventually.IsTrueAsync(
            () => plainClient.Rules.Ready.IsCompleted && plainClient.Rules.Current.Version >= version,
            $"the plain client has version {version} of the rules");
    }
}
