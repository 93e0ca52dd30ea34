using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

public sealed class ShrinkerTests
{
    [Fact]
    public void Shrink_ThreeStepsBreakAPromise_FindsTheseThree()
    {
        var story = StoryWriter.Write(seed: 1);
        int[] needed = [7, 100, story.Steps.Length - 1];

        var kept = new Shrinker(steps => needed.All(story.Only(steps).Numbers.Contains)).Shrink(story.Steps.Length);

        Assert.Equal(needed, kept);
        Assert.Equal(needed, story.Only(kept).Numbers);
    }

    [Theory]
    [InlineData("A key has two owners", true)]
    [InlineData($"{Outcome.Failed} the rule is off", false)]
    [InlineData(null, false)]
    public void ShorterRun_OfABrokenPromise_CountsOnlyIfItBreaksOne(string? violation, bool counts)
    {
        var whole = new Outcome(1, 0, new Dictionary<string, long>(), 0, ["Work is out of order"]);

        Assert.Equal(counts, (whole with { Violations = violation is null ? [] : [violation] }).IsBrokenLike(whole));
    }
}
