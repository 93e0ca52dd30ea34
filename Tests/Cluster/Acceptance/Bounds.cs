namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Asserts the documented bounds of the algorithms on the seconds in which callers have entered the handler.</summary>
internal static class Bounds
{
    public static void OfSlidingLog(decimal[] seconds, int limit, decimal window)
    {
        foreach (var start in seconds)
        {
            var count = seconds.Count(second => second >= start && second < start + window);
            Assert.True(count <= limit, $"{count} callers went within {window} s from second {start}; the limit is {limit}.");
        }
    }

    public static void OfFixedWindow(decimal[] seconds, int limit, decimal window)
    {
        foreach (var (index, count) in seconds.CountBy(second => Math.Floor(second / window)))
        {
            Assert.True(count <= limit, $"{count} callers went in the window from second {index * window}; the limit is {limit}.");
        }
    }

    public static void OfTokenBucket(decimal[] seconds, int capacity, decimal perSecond)
    {
        for (var first = 0; first < seconds.Length; first++)
        {
            for (var last = first; last < seconds.Length; last++)
            {
                var count = last - first + 1;
                var most = capacity + (perSecond * (seconds[last] - seconds[first]));
                Assert.True(count <= most, $"{count} callers went from second {seconds[first]} to {seconds[last]}; the bound is {most}.");
            }
        }
    }

    /// <summary>Asserts that every call of a batch has gone, within 10 % of the earliest schedule that its rules allow.</summary>
    public static void OfBatch(decimal[] seconds, int calls, decimal earliestEnd)
    {
        Assert.True(seconds.Length == calls, $"{seconds.Length} of {calls} callers went, although all could wait long enough.");
        Assert.True(seconds[^1] <= earliestEnd * 1.1m, $"The last caller went at second {seconds[^1]}; it could go at {earliestEnd}.");
    }
}
