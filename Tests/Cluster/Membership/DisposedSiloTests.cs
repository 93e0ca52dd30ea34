using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.GrainDirectory;
using Throttle.Client.Shards;
using Throttle.Grains.Hosting;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>Orleans asks for a directory when a message reaches a disposed silo. An exception would end the process.</summary>
public sealed class DisposedSiloTests
{
    [Fact]
    public void Directory_AfterTheServicesAreDisposed_IsNoneOfOurs()
    {
        var services = new ServiceCollection().BuildServiceProvider();
        IGrainDirectoryResolver[] resolvers = [new ThrottleDirectory(services, setup: null!), new HomeRoutes(services)];

        services.Dispose();

        Assert.All(resolvers, resolver => Assert.False(resolver.TryResolveGrainDirectory(GrainType.Create("other"), null!, out _)));
    }
}
