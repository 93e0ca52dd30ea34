using Throttle.Core.Time;
using Throttle.Grains.Shards;

namespace Throttle.Tests.Cluster.Shards;

public sealed class HandoverPaceTests
{
    [Theory]
    [InlineData(0, 100, new[] { 4, 4, 4, 4, 4, 1 })]
    [InlineData(1, 100, new[] { 4, 8, 8, 1 })]
    [InlineData(5, 100, new[] { 4, 10, 7 })]
    [InlineData(5, 3, new[] { 3, 3, 3, 3, 3, 3, 3 })]
    public void Split_SlowerSteps_GrowWithinBothBounds(int secondsOfStep, int most, int[] sizes)
    {
        var (time, steps) = (new VirtualTimeProvider(DateTimeOffset.UnixEpoch), new List<int[]>());

        foreach (var step in new HandoverPace(Least: 4, Most: 10, PerSecond: 8).Split(Enumerable.Range(0, 21), most, time))
        {
            steps.Add(step);
            time.Advance(TimeSpan.FromSeconds(secondsOfStep));
        }

        Assert.Equal(sizes, steps.Select(step => step.Length));
        Assert.Equal(Enumerable.Range(0, 21), steps.SelectMany(step => step));
    }
}
