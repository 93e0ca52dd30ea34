using Throttle.Testing.Book.Laws;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

public sealed class LawTests
{
    [Theory]
    [InlineData(Law.Looks)]
    [InlineData(Law.Sleep)]
    [InlineData(Law.Periods)]
    [InlineData(Law.Refunds)]
    public void LocalThrottle_WithRandomHistories_KeepsTheLaw(Law law)
    {
        using var output = new StringWriter();

        var exitCode = new LawRunner(output) { Laws = [law], IsInProcess = true, Enough = 1 }.Run(Seeds.Parse("1-200"));

        Assert.True(exitCode == 0, output.ToString());
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Timer_WhileOwnershipIsInDoubt_KeepsTheQuotaOfAnEndedOverride()
    {
        var output = await SimulatedSeeds.RunAsync("--laws", "--seeds", "1600398", "--no-shrink");

        Assert.True(output.Contains("1 seeds, 0 broken", StringComparison.Ordinal), output);
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Silos_InEachMode_KeepAllLaws()
    {
        var output = await SimulatedSeeds.RunAsync("--laws", "--seeds", "1-6", "--no-shrink");

        Assert.True(output.Contains("6 seeds, 0 broken", StringComparison.Ordinal), output);
    }
}
