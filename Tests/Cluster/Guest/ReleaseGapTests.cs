using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Hosting;
using Throttle.Grains.Membership;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The silos of a cluster may be one release apart.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ReleaseGapTests : IAsyncLifetime
{
    private static readonly string[] Releases = ["0.1.0", "0.2.0", "0.3.0", "0.9.0", "0.10.0"];
    private readonly ApplicationCluster _app = new(LimitBy.TokenBucket("api", 10, "1/m", "user"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Theory]
    [InlineData("0.2.0", "0.3.0")]
    [InlineData("0.9.0", "0.10.0")]
    [InlineData("0.10.0", "0.9.0")]
    public async Task Silo_OneReleaseFromTheCluster_JoinsAndContinuesItsCounts(string running, string joining)
    {
        await GrainsOf(await _app.StartAsync(silo => AddRelease(silo, running))).GetTokenBucket("api", "ada").AcquireAsync();

        var joined = await _app.StartAsync(silo => AddRelease(silo, joining));

        Assert.Equal(8, (await GrainsOf(joined).GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
    }

    [Theory]
    [InlineData("0.1.0", "0.3.0", "Upgrade all silos to 0.2.0 first")]
    [InlineData("0.2.0", "0.9.0", "Upgrade all silos to 0.3.0 first")]
    [InlineData("0.3.0", "0.10.0", "Upgrade all silos to 0.9.0 first")]
    [InlineData("0.10.0", "0.3.0", "Start this silo with 0.10.0")]
    public async Task Silo_TwoReleasesFromTheCluster_IsRefusedWithTheWayOutAndCostsNoPermit(string running, string joining, string advice)
    {
        var grains = GrainsOf(await _app.StartAsync(silo => AddRelease(silo, running)));
        await grains.GetTokenBucket("api", "ada").AcquireAsync();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => _app.StartAsync(silo => AddRelease(silo, joining)));

        var message = Assert.IsType<OrleansConfigurationException>(refusal.GetBaseException()).Message;
        Assert.All([$"runs Throttle {running}", advice], part => Assert.Contains(part, message, StringComparison.Ordinal));
        Assert.Equal(8, (await grains.GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
        Assert.Equal(9, (await grains.GetTokenBucket("api", "bob").AcquireAsync()).Remaining);
    }

    [Fact]
    public async Task Silo_AfterAStopOfAllOlderSilos_Starts()
    {
        await _app.StartAsync(silo => silo.UseThrottleServerDefaults());
        await _app.StopAsync(await _app.StartAsync(silo => AddRelease(silo, "0.1.0")));

        var upgraded = await _app.StartAsync(silo => AddRelease(silo, "0.3.0"));

        Assert.Equal(9, (await GrainsOf(upgraded).GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
    }

    [Fact]
    public void OwnRelease_OfThisBuild_FollowsTheLastOneWithFixtures() =>
        Assert.Equal(Cluster.Releases.Fixtures.Releases.Max(Version.Parse), SiloRelease.Own.Previous);

    private void AddRelease(ISiloBuilder silo, string release)
    {
        var previous = Releases[Math.Max(0, Array.IndexOf(Releases, release) - 1)];
        silo.Services.AddSingleton(new SiloRelease(new(release), new(previous)));
        _app.AddThrottle(silo.UseThrottleServerDefaults());
        silo.Services.AddSingleton<IGrainPropertiesProvider>(new EarlyManifest(release));
    }

    /// <summary>Removes the properties that the first two releases do not name.</summary>
    private sealed class EarlyManifest(string release) : IGrainPropertiesProvider
    {
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
        {
            string[] missing = release switch
            {
                "0.1.0" => [SiloRelease.CurrentProperty, SiloRelease.PreviousProperty, ClusterFormat.Property, DirectorySetup.Property],
                "0.2.0" => [SiloRelease.CurrentProperty, SiloRelease.PreviousProperty],
                _ => [],
            };
            Array.ForEach(missing, name => properties.Remove(name));
        }
    }
}
