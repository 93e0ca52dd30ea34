using Throttle.Testing.Book;

namespace Throttle.Tests.Simulation;

[Trait("Category", "Exhaustive")]
public sealed class BookTests
{
    /// <summary>The seeds of the account book that <c>./check</c> runs, and that must find the book's mutants. The single ones found a fault.</summary>
    internal const string Seeds = "1-100,4698,5311,11186,13529,14762,22413,23209,30647,31670,31985,"
        + "40561,43233,43764,51110,53595,62040,62986,64130,71716,74420,81155,83948,84830,94620,96213,111522,149102,166769,810171";

    [Fact]
    public async Task Cluster_WithEveryKindOfStepAndFault_AgreesWithTheBook()
    {
        var output = await SimulatedSeeds.RunAsync("--book", "--seeds", Seeds, "--no-progress", "--enough", "3");

        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
        Assert.All(BookSequence.Kinds.Concat(Enum.GetNames<Trouble>().Except([nameof(Trouble.None)])), kind => Assert.Matches($@"\b{kind} [1-9]", output));
    }
}
