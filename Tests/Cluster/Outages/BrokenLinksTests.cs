using System.Net;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;

namespace Throttle.Tests.Cluster.Outages;

/// <summary>Which silos leave first. They are numbered from the oldest, and "1-2" is a broken link.</summary>
public sealed class BrokenLinksTests
{
    [Theory]
    [InlineData(3, "1-2", "2")]
    [InlineData(4, "1-2 1-3", "1")]
    [InlineData(4, "1-2 3-4", "2 4")]
    [InlineData(5, "1-3 1-4 2-3 2-4", "3 4")]
    [InlineData(2, "1-2", "")]
    [InlineData(3, "1-3 2-3", "")]
    public void Links_Broken_TheWorstEndLeavesIfThereIsAWitness(int count, string links, string leaving)
    {
        var silos = Enumerable.Range(1, count).Select(number => SiloAddress.New(IPAddress.Loopback, 11_111, number)).ToArray();
        var broken = links.Split(' ');

        var leavers = silos.Where(silo => ViewOf(silo) is { Ends.Length: > 0, IsWorstEnd: true });

        Assert.Equal(leaving, string.Join(' ', leavers.Select(silo => silo.Generation)));

        SiloAddress[] UnreachableFrom(SiloAddress silo) => Array.FindAll(silos, other =>
            broken.Contains($"{Math.Min(silo.Generation, other.Generation)}-{Math.Max(silo.Generation, other.Generation)}"));

        SiloAddress[] ReachedFrom(SiloAddress silo) => [.. silos.Except([silo, .. UnreachableFrom(silo)])];

        BrokenLinks ViewOf(SiloAddress silo) => new(silo, UnreachableFrom(silo), Array.ConvertAll(ReachedFrom(silo), ReportOf));

        SiloDetailsWire ReportOf(SiloAddress silo) =>
            new("", 0, 0, 0, 0, 0, [], [], []) { Unreachable = UnreachableFrom(silo), Reached = ReachedFrom(silo) };
    }
}
