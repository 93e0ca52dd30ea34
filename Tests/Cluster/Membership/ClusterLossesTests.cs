using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

public sealed class ClusterLossesTests
{
    private static readonly SiloAddress Self = SiloAddress.New(IPAddress.Loopback, 1, 1);
    private static readonly SiloAddress Other = SiloAddress.New(IPAddress.Loopback, 2, 1);

    [Theory]
    [InlineData(SiloStatus.Active, true)]
    [InlineData(SiloStatus.ShuttingDown, false)]
    public void Report_OfADeathWithoutGoodbye_JudgesItOnlyIfThisSiloWasActive(SiloStatus ownStatus, bool isJudged)
    {
        var members = Members(1, SiloStatus.Active, SiloStatus.Active);
        using var services = new ServiceCollection().AddLogging()
            .AddSingleton(Fake.Of<IClusterMembershipService>(_ => members))
            .AddSingleton(Fake.Of<ILocalSiloDetails>(_ => Self))
            .AddSingleton(new MonotonicClock(TimeProvider.System))
            .AddSingleton<SiloLife>().AddSingleton<HostMembership>().AddSingleton<ClusterLosses>()
            .BuildServiceProvider();
        var losses = services.GetRequiredService<ClusterLosses>();
        losses.Observe(members);
        losses.EndDoubts();
        losses.Observe(Members(2, ownStatus, SiloStatus.Dead));
        members = Members(3, SiloStatus.ShuttingDown, SiloStatus.Dead);

        var report = losses.Report();

        Assert.Equal(isJudged, report.LatestLossAge is not null);
        Assert.Equal(isJudged, report.Goodbyes.Contains(Other));
    }

    private static ClusterMembershipSnapshot Members(long version, SiloStatus own, SiloStatus other)
    {
        ClusterMember[] members = [new(Self, own, "self"), new(Other, other, "other")];
        return new(members.ToImmutableDictionary(member => member.SiloAddress), new(version));
    }
}
