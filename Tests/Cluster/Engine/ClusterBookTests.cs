using Throttle.Grains.Upkeep;
using Throttle.Testing.Book;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Engine;

public sealed class ClusterBookTests
{
    [Fact]
    public async Task Cluster_WithRandomSequences_AgreesWithTheBook()
    {
        const int Restarts = 3;
        await using var cluster = await ThrottleCluster.StartAsync(new() { Services = services => services.AddUpkeep() });
        var host = new ClusterBookHost(cluster, Restarts);

        for (var seed = 1UL; seed <= 10; seed++)
        {
            var sequence = BookSequence.Of(seed);
            var disagreement = await host.RunAsync(sequence);
            Assert.True(disagreement is null, string.Join('\n', [$"seed {seed}: {disagreement}", .. sequence.Lines]));
        }

        Assert.Equal(Restarts, host.Restarts);
    }
}
