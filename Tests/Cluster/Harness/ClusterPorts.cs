using Orleans.TestingHost;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Gives each silo of a test cluster two <see cref="FreePorts"/>. Orleans' allocator reads all of the machine's sockets each time, and
/// does not know the ports that other tests have claimed.
/// </summary>
internal sealed class ClusterPorts : ITestClusterPortAllocator
{
    public static InProcessTestCluster Build(InProcessTestClusterBuilder builder) => new(builder.Options, new ClusterPorts());

    public (int, int) AllocateConsecutivePortPairs(int numPorts)
    {
        Assert.Equal(1, numPorts);
        return (FreePorts.Take(), FreePorts.Take());
    }

    public void Dispose()
    {
    }
}
