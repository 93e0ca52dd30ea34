namespace Throttle.Benchmarks.Queues;

/// <summary>A delivery as its receiver saw it.</summary>
/// <param name="At">The time of its beginning, since the start of the receiver.</param>
/// <param name="Key">The key of its queue.</param>
/// <param name="Id">The id of its item.</param>
/// <param name="Status">The receiver's answer.</param>
internal sealed record Arrival(TimeSpan At, string Key, string Id, int Status)
{
    /// <summary>Returns the most arrivals within one second, wherever that second begins.</summary>
    public static int CountBusiestSecond(IEnumerable<Arrival> arrivals)
    {
        var second = new Queue<TimeSpan>();
        var most = 0;
        foreach (var at in arrivals.Select(arrival => arrival.At).Order())
        {
            second.Enqueue(at);
            while (at - second.Peek() >= TimeSpan.FromSeconds(1))
            {
                second.Dequeue();
            }

            most = Math.Max(most, second.Count);
        }

        return most;
    }
}
