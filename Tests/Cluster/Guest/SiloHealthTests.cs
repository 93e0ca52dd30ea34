using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

public sealed class SiloHealthTests
{
    [Fact]
    public async Task OwnSilo_WhoseStorageFails_SaysSoInItsHealthAndInAGrainCall()
    {
        await using var cluster = new ApplicationCluster(LimitBy.TokenBucket("daily", 5, "5/d", "user"));
        var silo = await cluster.StartAsync(cluster.AddThrottle);
        var throttle = silo.ServiceProvider.GetRequiredService<IThrottle>();

        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
        var (failure, reply) = (await throttle.CheckHealthAsync(), await ApplicationCluster.GrainsOf(silo).GetTokenBucket("daily", "ada").AcquireAsync());
        cluster.Storage.Break(null);

        Assert.Equal(FailureReason.Storage, failure?.Reason);
        Assert.Equal((BucketStatus.Failed, false, Failure.RetryAfter), (reply.Status, reply.IsAllowed, reply.RetryAfter));
        Assert.Null(await throttle.CheckHealthAsync());
    }
}
