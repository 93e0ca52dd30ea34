using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The clock of the test kit moves everything that a test can see.</summary>
public sealed class KitClockTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    [Theory]
    [InlineData(8, 5)]
    [InlineData(1, 600)]
    public async Task Lease_WhileTheClockMoves_IsRenewedUntilItIsDisposed(int steps, int seconds)
    {
        await cluster.Client.GetRules().SetAsync(LimitBy.Concurrency("exports", 1, "30s", "user"));
        var lease = await cluster.Throttle.LeaseAsync([("user", $"{steps}")]);

        for (var step = 0; step < steps; step++)
        {
            cluster.Kit.Clock.Advance(TimeSpan.FromSeconds(seconds));
        }

        Assert.False((await cluster.Throttle.AcquireAsync([("user", $"{steps}")])).IsAllowed);
        await lease.DisposeAsync();
        Assert.True((await cluster.Throttle.AcquireAsync([("user", $"{steps}")])).IsAllowed);
    }

    [Fact]
    public void Clocks_ThatAreInjected_AreTheFakeOne_ButOrleansKeepsRealTime() => Assert.All(
        cluster.Host.Silos.Select(silo => silo.ServiceProvider).Append(cluster.Client.ServiceProvider),
        services =>
        {
            Assert.Same(cluster.Kit.Clock, services.GetRequiredService<TimeProvider>());
            Assert.Same(TimeProvider.System, services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Messaging));
        });
}
