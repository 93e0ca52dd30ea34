using Throttle.Testing.Book;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

public sealed class LocalBookTests
{
    [Fact]
    public void LocalThrottle_WithRandomSequences_AgreesWithTheBook() => Assert.All(Enumerable.Range(1, 50), Check);

    [Fact]
    [Trait("Category", "Exhaustive")]
    public void LocalThrottle_WithMoreSequences_AgreesWithTheBook() => Assert.All(Enumerable.Range(51, 450), Check);

    private static void Check(int seed)
    {
        var sequence = BookSequence.Of((ulong)seed);
        if (Run(sequence) is not null)
        {
            var shortest = sequence.Only(new Shrinker(steps => Run(sequence.Only(steps)) is not null).Shrink(sequence.Length));
            Assert.Fail(string.Join('\n', [$"seed {seed}: {Run(shortest)}", .. shortest.Lines]));
        }
    }

    private static string? Run(BookSequence sequence)
    {
        // The in-process engine answers at once, so nothing blocks here.
        using var host = new LocalBookHost();
        return sequence.RunAsync(host).GetAwaiter().GetResult();
    }
}
