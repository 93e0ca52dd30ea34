namespace Throttle.Core.Queues;

/// <summary>Delivery slots that follow one another at the interval of the drain.</summary>
/// <param name="First">The instant of the first slot, in ticks.</param>
/// <param name="Count">The number of slots, 1 or more.</param>
internal record struct SlotRun(long First, int Count)
{
    /// <summary>Returns the instant of each slot.</summary>
    public readonly IEnumerable<long> Expand(long intervalTicks)
    {
        var first = First;
        return Enumerable.Range(0, Count).Select(place => first + (place * intervalTicks));
    }
}
