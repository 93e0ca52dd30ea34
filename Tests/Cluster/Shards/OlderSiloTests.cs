using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Shards;

/// <summary>The parts of the shard protocol that only a silo of 0.4.0 needs.</summary>
public sealed class OlderSiloTests
{
    private static readonly Rule Api = LimitBy.TokenBucket("api", 10, "10/m", "user");

    [Fact]
    public async Task CallsForOneShard_FromAnotherSilo_HandItsBucketOver()
    {
        await using var cluster = await StartAsync();
        await cluster.Throttle.AcquireAsync(new([("user", "ann")]));
        var holder = cluster.Silos.Single(silo => silo.Owned().Shards.Of(Api.Id, "ann").IsHeld);
        var opener = cluster.Silos.Single(silo => silo != holder);
        var agent = opener.ServiceProvider.GetRequiredService<Func<SiloAddress, ISiloAgent>>()(holder.SiloAddress);
        var number = holder.Owned().Shards.Of(Api.Id, "ann").Number;
        ShardPage? page = null;

        Assert.True(await agent.ConsentAsync(number, opener.SiloAddress, default));
        await Eventually.IsTrueAsync(HasPageAsync, "the bucket has ended");

        Assert.Equal("ann", Assert.Single(page!.Items).Key);

        async Task<bool> HasPageAsync()
        {
            page = await agent.TakePageAsync(number, opener.SiloAddress, ShardPage.None);
            return page is not null;
        }
    }

    [Fact]
    public async Task Opening_AtHomeAgainstAClaimThatStays_Yields()
    {
        await using var cluster = await StartAsync();
        var address = cluster.Silos[0].ServiceProvider.GetRequiredService<ShardHomes>().Find(0);
        var home = cluster.Silos.Single(silo => silo.SiloAddress.Equals(address));
        var other = cluster.Silos.Single(silo => silo != home);
        var shard = home.Owned().Shards[0];
        var ended = shard.Changed;
        var claim = new object();
        Assert.True(other.Owned().Shards[0].TryBegin(claim));

        home.ServiceProvider.GetRequiredService<ShardHost>().Open([0]);
        await ended.WaitAsync(Patience.OfTest);

        Assert.NotNull(shard.Consent());
        Assert.Equal(other.SiloAddress, home.ServiceProvider.GetRequiredService<ShardDirectory>().Find(shard));
        other.Owned().Shards[0].End(claim);
    }

    private static Task<ThrottleCluster> StartAsync() => ThrottleCluster.StartAsync(new()
    {
        Silos = 2,
        Rules = [Api],
        Buckets = options => options.RebalanceInterval = Timeout.InfiniteTimeSpan,
    });
}
