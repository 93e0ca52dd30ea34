using Throttle.Core.Usage;
using Throttle.Grains.Membership;

namespace Throttle.Tests.Cluster.Wire;

public sealed class SeriesWireTests
{
    [Fact]
    public void Requests_WithASiloOfTheFirstRelease_IncludeItsDecisions()
    {
        var old = new SeriesWire(["api"], [[10], [20], [0], [0]], [], []);
        var counting = SeriesWire.From(old.ToReport() with { Requests = RuleSeries.OfRequests([1], [2]) });

        var sum = SeriesReport.Sum([counting.ToReport(), old.ToReport(), new SeriesWire([], [], [], []).ToReport()]);

        Assert.Equal(old.Counts, counting.Counts[..4]);
        Assert.Equal((11, 22), (sum.Requests!.Allowed[0], sum.Requests.Refused[0]));
    }
}
