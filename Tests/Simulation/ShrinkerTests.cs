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
}
