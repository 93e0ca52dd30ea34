using Throttle.Testing.Book;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Engine;

[Trait("Category", "Exhaustive")]
public sealed class ClusterBookTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SiloWhoseBucketsSleep_WithRandomSequences_AgreesWithTheBook(bool isLongTail)
    {
        await using var cluster = await CrowdedCluster.StartAsync(1, [], options =>
        {
            CrowdedCluster.SleepAtOnce(options);
            options.LongTail = isLongTail;
        });

        await RunSeedsAsync(new(cluster, restarts: 0));
    }

    [Fact]
    public async Task Cluster_WithRandomSequences_AgreesWithTheBook()
    {
        const int Restarts = 3;
        await using var cluster = await ThrottleCluster.StartAsync(new());
        var host = new ClusterBookHost(cluster, Restarts);

        await RunSeedsAsync(host);

        Assert.Equal(Restarts, host.Restarts);
    }

    private static async Task RunSeedsAsync(ClusterBookHost host)
    {
        for (var seed = 1UL; seed <= 10; seed++)
        {
            var sequence = BookSequence.Of(seed);
            var disagreement = await host.RunAsync(sequence);
            Assert.True(disagreement is null, string.Join('\n', [$"seed {seed}: {disagreement}", .. sequence.Lines]));
        }
    }
}
