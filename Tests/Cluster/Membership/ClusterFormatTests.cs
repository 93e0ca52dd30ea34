using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>New messages and stored formats wait for the last old silo.</summary>
public sealed class ClusterFormatTests
{
    [Fact]
    public async Task NewFormat_IsUsedOnlyAfterTheLastOldSiloHasLeft()
    {
        var format = ClusterFormat.Latest - 1;
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        format = ClusterFormat.Latest;
        var old = cluster.Silos[0];
        var upgraded = await cluster.Host.StartAdditionalSiloAsync();
        var seen = upgraded.ServiceProvider.GetRequiredService<ClusterFormat>();
        Assert.True(seen.Has(ClusterFormat.Latest - 1));
        Assert.False(seen.Has(ClusterFormat.Latest));

        await cluster.Host.StopSiloAsync(old);

        await Eventually.IsTrueAsync(() => seen.Has(ClusterFormat.Latest), "the new format is in use");
    }
}
