using System.Globalization;

namespace Throttle.Tests.Simulation;

[Trait("Category", "Exhaustive")]
public sealed class ShardCensusTests
{
    [Fact]
    public async Task Cluster_OfThreeSilos_NeedsOneCallForAKeyAndAFewForAShard()
    {
        var output = await SimulatedSeeds.RunAsync("shards", "--silos", "3", "--batches", "2");

        var cells = output.Trim().Split('\n')[^1].Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        Assert.True(cells.Length == 9, output);
        Assert.InRange(Cell(1), 0.6, 0.75);
        Assert.InRange(Cell(2), 0.001, 0.01);
        Assert.InRange(Cell(4), 900, 1_150);
        Assert.InRange(Cell(5) / Cell(4), 5, 10);
        Assert.InRange(Cell(7) / Cell(6), 5, 10);
        Assert.Equal(0, Cell(8));

        double Cell(int place) => double.Parse(cells[place], CultureInfo.InvariantCulture);
    }
}
